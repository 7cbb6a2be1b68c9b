package dev.queencell.state.control;

import dev.queencell.api.sqs.AccessKeyId;
import dev.queencell.platform.token.Sha256;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * Derives the SQS credentials (access key id and secret) of each API key. Verifying a signature
 * requires the secret, so the secret is an HMAC of the key's id and hash under the service's own
 * secret. Nothing is stored, and a database dump alone yields no credentials. A service without a
 * secret of its own has no SQS credentials.
 *
 * <p>Immutable.
 */
public final class SqsPairs {
  private final byte[] serviceSecret;

  /**
   * @param serviceSecret null for none
   */
  public SqsPairs(String serviceSecret) {
    this.serviceSecret =
        serviceSecret == null ? null : serviceSecret.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Adds {@code sqs_secret} to the proxy's view of a key, which has {@code id} and {@code hash}.
   */
  public ObjectNode withSecret(ObjectNode key) {
    return serviceSecret == null
        ? key
        : key.put("sqs_secret", secret(key.get("id").stringValue(), key.get("hash").stringValue()));
  }

  /** Adds the pair as {@code sqs} to a response that shows the text of a new key. */
  public ObjectNode withPair(ObjectNode response, Keys.Issued key) {
    if (serviceSecret != null && key.text() != null) {
      response
          .putObject("sqs")
          .put("access_key_id", AccessKeyId.of(key.id()))
          .put("secret_access_key", secret(key.id().toString(), Sha256.hex(key.text())));
    }
    return response;
  }

  /**
   * The epoch of the change feed as proxies see it. It changes with the service's secret, so that
   * every proxy reloads all keys and drops the former pairs.
   */
  public UUID feedEpoch(UUID stored) {
    if (serviceSecret == null) {
      return stored;
    }
    var mixed = ByteBuffer.wrap(Sha256.hmac(serviceSecret, "feed\n" + stored));
    return new UUID(mixed.getLong(), mixed.getLong());
  }

  /** In hex, because Celery puts the secret into a URL. */
  private String secret(String keyId, String keyHash) {
    return HexFormat.of().formatHex(Sha256.hmac(serviceSecret, "sqs\n" + keyId + "\n" + keyHash));
  }
}
