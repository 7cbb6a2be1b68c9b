package dev.queencell.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonText;
import dev.queencell.client.internal.json.PopResponse;
import java.io.IOException;
import java.net.URLDecoder;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import javax.crypto.Mac;
import javax.crypto.SecretKey;

/**
 * The request with which a cell calls a target: a payload, signed as <a
 * href="https://www.standardwebhooks.com">Standard Webhooks</a> says, and headers that describe its
 * message.
 */
final class TargetCall {
  private static final String OWN_HEADER_PREFIX = "queen-header-";

  /** By names in lower case. */
  private final Map<String, String> headers = new TreeMap<>();

  private final byte[] body;

  TargetCall(Map<String, List<String>> sent, byte[] body) {
    sent.forEach(
        (name, values) -> headers.put(name.toLowerCase(Locale.ROOT), String.join(" ", values)));
    this.body = body;
  }

  /** Empty when it is absent. */
  String header(String name) {
    return headers.getOrDefault(name, "");
  }

  boolean isSignedWith(SecretKey key) {
    byte[] expected;
    try {
      var mac = Mac.getInstance(key.getAlgorithm());
      mac.init(key);
      mac.update((header("webhook-id") + "." + header("webhook-timestamp") + ".").getBytes(UTF_8));
      expected = ("v1," + Base64.getEncoder().encodeToString(mac.doFinal(body))).getBytes(UTF_8);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has HMAC-SHA256", e);
    }
    return Arrays.stream(header("webhook-signature").split(" "))
        .anyMatch(signature -> MessageDigest.isEqual(expected, signature.getBytes(UTF_8)));
  }

  /** Whether its timestamp is at most this far from the present. */
  boolean isWithin(long seconds) {
    var stamp = header("webhook-timestamp");
    return stamp.matches("[0-9]{1,18}")
        && Math.abs(Instant.now().getEpochSecond() - Long.parseLong(stamp)) <= seconds;
  }

  /** The message as a pop would return it, without a lease and an offset. */
  PoppedMessage message() throws IOException {
    if (!new JsonText(body).isOneValue()) {
      throw new IOException("the payload is not one JSON value");
    }
    var own = new TreeMap<String, String>();
    headers.forEach((name, value) -> {
      if (name.startsWith(OWN_HEADER_PREFIX)) {
        // Gateways drop a header whose name has a percent sign, so two hyphens stand for it.
        var encoded = name.substring(OWN_HEADER_PREFIX.length()).replace("--", "%");
        own.put(decoded(encoded), decoded(value));
      }
    });
    var attempt = header("queen-attempt");
    var fields =
        Json.MAPPER
            .createObjectNode()
            .put("id", header("webhook-id"))
            .put("partition", decoded(header("queen-partition")))
            .put("transactionId", decoded(header("queen-transaction-id")))
            .put("createdAt", header("queen-created-at"))
            .put("deliveryAttempt", attempt.matches("[0-9]{1,9}") ? Integer.parseInt(attempt) : 1)
            .put("lastAttempt", header("queen-last-attempt").equals("true"));
    var response = PopResponse.ofOne(decoded(header("queen-queue")), fields, own, body);
    return new PopResult(response).message(0);
  }

  private static String decoded(String text) {
    return URLDecoder.decode(text, UTF_8);
  }
}
