package dev.queencell.broker.storage.crypto;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.platform.Json;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The parts of a queue's target that are stored encrypted, and never shown.
 *
 * @param query of the URL, with its question mark; empty for none
 * @param signing the secrets that sign each call
 */
public record TargetSecrets(String query, List<String> signing, Map<String, String> headers) {
  /** Decrypts what {@link #seal} has returned; empty when no loaded key does. */
  public static Optional<TargetSecrets> open(String sealed, PayloadCipher cipher) {
    var envelope = sealed.getBytes(UTF_8);
    return Optional.ofNullable(cipher.open(envelope, 0, envelope.length))
        .map(json -> Json.mapper().readValue(json, TargetSecrets.class));
  }

  /** Encrypts into the envelope of payloads, so that the same checks find a missing key. */
  public String seal(PayloadCipher cipher) {
    var json = Json.bytes(this);
    return new String(cipher.seal(json, 0, json.length), UTF_8);
  }

  @Override
  public String toString() {
    return "the secrets of a target";
  }
}
