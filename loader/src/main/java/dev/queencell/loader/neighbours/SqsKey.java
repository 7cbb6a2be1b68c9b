package dev.queencell.loader.neighbours;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.platform.token.Sha256;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * A tenant's SQS credentials, with which it signs calls of the SQS JSON protocol at the path "/".
 */
public record SqsKey(String id, String secret) {
  /** Where a tenant gets its pair, with a POST. */
  public static final String PATH = "/api/v1/sqs/credentials";

  private static final String ALGORITHM = "AWS4-HMAC-SHA256";
  private static final String SIGNED = "host;x-amz-date;x-amz-target";
  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'");

  /** The pair in a response of {@link #PATH}. */
  public static SqsKey of(JsonNode response) {
    return new SqsKey(
        response.path("access_key_id").asString(), response.path("secret_access_key").asString());
  }

  /** The header fields of a call that is sent now, with Signature Version 4. */
  public Map<String, String> headers(String host, String action, String body) {
    var time = TIME.format(ZonedDateTime.now(ZoneOffset.UTC));
    var target = "AmazonSQS." + action;
    var fields = "host:" + host + "\nx-amz-date:" + time + "\nx-amz-target:" + target + "\n";
    var request = String.join("\n", "POST", "/", "", fields, SIGNED, Sha256.hex(body));
    var scope = time.substring(0, time.indexOf('T')) + "/us-east-1/sqs/aws4_request";
    var key = ("AWS4" + secret).getBytes(UTF_8);
    for (var part : scope.split("/", -1)) {
      key = Sha256.hmac(key, part);
    }
    var signature =
        Sha256.hmac(key, String.join("\n", ALGORITHM, time, scope, Sha256.hex(request)));
    var authorization =
        "%s Credential=%s/%s, SignedHeaders=%s, Signature=%s"
            .formatted(ALGORITHM, id, scope, SIGNED, HexFormat.of().formatHex(signature));
    return Map.of(
        "Authorization", authorization,
        "Content-Type", "application/x-amz-json-1.0",
        "X-Amz-Date", time,
        "X-Amz-Target", target);
  }

  @Override
  public String toString() {
    return id;
  }
}
