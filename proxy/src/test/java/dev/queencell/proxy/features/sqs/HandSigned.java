package dev.queencell.proxy.features.sqs;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.platform.token.Sha256;
import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.features.sqs.SqsRequest.Pair;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.GZIPOutputStream;

/**
 * An SQS request in a spelling that the AWS SDK's signer would change or refuse. The test states
 * the canonical form of its target itself. Its time is in the header {@code Date}.
 */
final class HandSigned {
  private static final byte[] FORM = "Action=PurgeQueue".getBytes(UTF_8);

  private final ZonedDateTime now = ZonedDateTime.now(ZoneOffset.UTC);
  private final Map<String, String> headers = new TreeMap<>();
  private String target = "/";
  private String canonicalTarget = "/\n";
  private byte[] body = FORM;

  HandSigned() {
    headers.put("host", "127.0.0.1:6711");
    headers.put("date", DateTimeFormatter.RFC_1123_DATE_TIME.format(now));
  }

  HandSigned target(String sent, String canonicalPath, String canonicalQuery) {
    target = sent;
    canonicalTarget = canonicalPath + "\n" + canonicalQuery;
    return this;
  }

  HandSigned header(String lowerCaseName, String value) {
    headers.put(lowerCaseName, value);
    return this;
  }

  HandSigned gzipped() throws IOException {
    var packed = new ByteArrayOutputStream();
    try (var out = new GZIPOutputStream(packed)) {
      out.write(body);
    }
    body = packed.toByteArray();
    return header("content-encoding", "gzip");
  }

  EdgeClient.Response send(EdgeClient client, Pair pair) {
    var call = client.post(target).body(body);
    headers.forEach(call::header);
    return call.header("Authorization", authorization(pair)).send();
  }

  private String authorization(Pair pair) {
    var names = String.join(";", headers.keySet());
    var canonical = new StringBuilder("POST\n" + canonicalTarget + "\n");
    headers.forEach((name, value) -> canonical.append(name + ":" + value + "\n"));
    canonical.append("\n" + names + "\n" + HexFormat.of().formatHex(Sha256.of(body)));

    var time = DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").format(now);
    var scope = time.substring(0, time.indexOf('T')) + "/us-east-1/sqs/aws4_request";
    var key = ("AWS4" + pair.secret()).getBytes(UTF_8);
    for (var part : scope.split("/", -1)) {
      key = Sha256.hmac(key, part);
    }
    var text = String.join("\n", "AWS4-HMAC-SHA256", time, scope, Sha256.hex(canonical.toString()));
    return "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%s"
        .formatted(pair.id(), scope, names, HexFormat.of().formatHex(Sha256.hmac(key, text)));
  }
}
