package dev.queencell.proxy.features.sqs;

import dev.queencell.api.sqs.SqsError;
import dev.queencell.api.sqs.SqsException;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.http.Headers;
import dev.queencell.http.server.AsSent;
import dev.queencell.platform.Numbers;
import dev.queencell.platform.token.Sha256;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.crypto.Mac;

/**
 * Parses and verifies the AWS Signature Version 4 of a request, from its {@code Authorization}
 * header or from the parameters of a presigned URL. {@link #of} checks the format, which needs no
 * secret and no body; {@link #matches} checks the HMAC.
 *
 * <p>The AWS SDK has a signer but no verifier, and that signer would choose the signed headers
 * itself. So the canonical request is built here, and the tests compare it with the SDK's signer.
 *
 * <p>One instance per request. Neither error messages nor {@code toString} show the signature.
 */
final class Signature {
  private static final String ALGORITHM = "AWS4-HMAC-SHA256";
  private static final String PARAMETER_PREFIX = "X-Amz-";
  private static final Duration SKEW_MAX = Duration.ofMinutes(15);
  private static final long EXPIRES_SECONDS_MAX = 604_800;
  private static final Pattern TIME = Pattern.compile("[0-9]{8}T[0-9]{6}Z");
  private static final DateTimeFormatter BASIC_TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);
  private static final Pattern CREDENTIAL =
      Pattern.compile("([^/]{1,128})/([0-9]{8}/([!-.0-9;-~]{1,64})/([^/]{1,64})/aws4_request)");
  private static final Pattern BLANKS = Pattern.compile("[ \\t]+");
  private static final HexFormat HEX = HexFormat.of();
  private static final HexFormat ESCAPES = HEX.withUpperCase();

  private final AsSent sent;
  private final Headers headers;
  private final String accessKeyId;
  private final String scope;
  private final String region;
  private final String service;
  private final String time;
  private final Instant signedAt;
  private final Duration life;
  private final String signedHeaders;
  private final List<String> signedNames;
  private final String signature;

  private Signature(AsSent sent, Map<String, String> parts) {
    this.sent = sent;
    this.headers = sent.headers();
    var credential = CREDENTIAL.matcher(required(parts, "Credential"));
    if (!credential.matches()) {
      throw incomplete("Credential takes the form ID/YYYYMMDD/REGION/sqs/aws4_request");
    }
    accessKeyId = credential.group(1);
    scope = credential.group(2);
    region = credential.group(3);
    service = credential.group(4);
    signedHeaders = required(parts, "SignedHeaders");
    signedNames = List.of(signedHeaders.split(";", -1));
    signature = required(parts, "Signature");
    time = required(parts, "Date");
    signedAt = instant(time);
    life =
        Duration.ofSeconds(
            Numbers.parse(required(parts, "Expires"), 1, EXPIRES_SECONDS_MAX)
                .orElseThrow(() -> incomplete("X-Amz-Expires takes 1 to 604800 seconds")));
    if (!signedNames.contains("host")
        || (headers.contains(SqsHeaders.TARGET) && !signedNames.contains("x-amz-target"))) {
      throw incomplete("SignedHeaders must name host, and x-amz-target if that is sent");
    }
  }

  /**
   * Reads the signature of a request.
   *
   * @throws SqsException when the request is unsigned, or its signature malformed
   */
  static Signature of(AsSent sent) {
    var headers = sent.headers();
    var authorization = headers.get("Authorization");
    var parts =
        authorization == null ? partsOfQuery(sent.query()) : partsOfHeader(authorization, headers);
    return new Signature(sent, parts);
  }

  private static Map<String, String> partsOfHeader(String authorization, Headers headers) {
    if (!authorization.startsWith(ALGORITHM + " ")) {
      throw incomplete("Authorization must begin with " + ALGORITHM);
    }
    var parts = new HashMap<String, String>();
    for (int from = ALGORITHM.length(), to; from < authorization.length(); from = to + 1) {
      to = authorization.indexOf(',', from);
      to = to < 0 ? authorization.length() : to;
      int equals = authorization.indexOf('=', from, to);
      if (equals > from) {
        var name = authorization.substring(from, equals).strip();
        parts.put(name, authorization.substring(equals + 1, to).strip());
      }
    }
    var time = headers.get("X-Amz-Date");
    parts.put("Date", time == null ? basicTime(headers.get("Date")) : time);
    parts.put("Expires", Long.toString(SKEW_MAX.toSeconds()));
    return parts;
  }

  /** An HTTP date in the form of {@code X-Amz-Date}, in which it is signed; other text as it is. */
  private static String basicTime(String date) {
    try {
      return date == null
          ? null
          : BASIC_TIME.format(
              DateTimeFormatter.RFC_1123_DATE_TIME.parse(
                  date.replace(" -0000", " GMT"), Instant::from));
    } catch (DateTimeException e) {
      return date;
    }
  }

  private static Map<String, String> partsOfQuery(String query) {
    var parts = new HashMap<String, String>();
    for (var form = Form.ofQuery(query); form.next(); ) {
      var name = form.name();
      if (name.startsWith(PARAMETER_PREFIX)) {
        parts.put(name.substring(PARAMETER_PREFIX.length()), form.value(Integer.MAX_VALUE));
      }
    }
    if (parts.isEmpty()) {
      throw SqsError.MISSING_AUTHENTICATION_TOKEN.because(
          "the request is not signed; sign it with Signature Version 4 and an API key's SQS"
              + " credentials");
    }
    if (!ALGORITHM.equals(parts.get("Algorithm"))) {
      throw incomplete("X-Amz-Algorithm must be " + ALGORITHM);
    }
    return parts;
  }

  String accessKeyId() {
    return accessKeyId;
  }

  /** Up to 64 visible characters of ASCII, without a slash or colon. */
  String region() {
    return region;
  }

  /** The service of AWS for which the request was signed, such as {@code sqs}. */
  String service() {
    return service;
  }

  /** The credential scope (date, region, service); with the secret it yields the signing key. */
  String scope() {
    return scope;
  }

  /**
   * Checks the signature's time and scope.
   *
   * @throws SqsException when the signature is not for now, or for neither SQS nor STS
   */
  void checkScope(Instant now) {
    if (now.isBefore(signedAt.minus(SKEW_MAX)) || now.isAfter(signedAt.plus(life))) {
      throw SqsError.REQUEST_EXPIRED.because(
          "the request was signed at %s, but the server's time is %s".formatted(signedAt, now));
    }
    if (!scope.regionMatches(0, time, 0, "YYYYMMDD".length())) {
      throw SqsError.SIGNATURE_DOES_NOT_MATCH.because(
          "the Credential must name the day of X-Amz-Date");
    }
    if (!service.equals("sqs") && !service.equals(CallerIdentity.SERVICE)) {
      throw SqsError.UNSUPPORTED_OPERATION.because(
          "the service %s is not supported, only sqs".formatted(service));
    }
  }

  /** The key that a secret yields for this scope. */
  Mac signingKey(String secret) {
    var key = ("AWS4" + secret).getBytes(StandardCharsets.UTF_8);
    for (var part : scope.split("/", -1)) {
      key = Sha256.hmac(key, part);
    }
    return Sha256.mac(key);
  }

  /** Whether the request was signed with this key. Compares in constant time. */
  boolean matches(Mac signingKey, byte[] body) {
    var request = HEX.formatHex(Sha256.of(latin1(canonicalRequest(body))));
    var text = latin1(ALGORITHM + "\n" + time + "\n" + scope + "\n" + request);
    byte[] expected;
    synchronized (signingKey) {
      expected = signingKey.doFinal(text);
    }
    return MessageDigest.isEqual(latin1(HEX.formatHex(expected)), latin1(signature));
  }

  private String canonicalRequest(byte[] body) {
    var text = new StringBuilder(512).append(sent.method()).append('\n');
    var path =
        new String(sent.path().getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    text.append(encode(path, true)).append('\n').append(canonicalQuery()).append('\n');
    for (var name : signedNames) {
      text.append(name).append(':');
      var separator = "";
      for (var value : headers.all(name)) {
        boolean hasRun = value.contains("  ") || value.indexOf('\t') >= 0;
        text.append(separator).append(hasRun ? BLANKS.matcher(value).replaceAll(" ") : value);
        separator = ",";
      }
      text.append('\n');
    }
    text.append('\n').append(signedHeaders).append('\n');
    return HEX.formatHex(text, sent.bodyHash(body)).toString();
  }

  private String canonicalQuery() {
    var query = sent.query();
    if (query == null) {
      return "";
    }
    var parameters = new ArrayList<Map.Entry<String, String>>();
    for (var form = Form.ofQuery(query); form.next(); ) {
      var name = form.wholeName();
      if (!name.equals("X-Amz-Signature")) {
        parameters.add(
            Map.entry(encode(name, false), encode(form.value(Integer.MAX_VALUE), false)));
      }
    }
    return parameters.stream()
        .sorted(Map.Entry.<String, String>comparingByKey().thenComparing(Map.Entry::getValue))
        .map(parameter -> parameter.getKey() + "=" + parameter.getValue())
        .collect(Collectors.joining("&"));
  }

  /** Percent-encodes all but the unreserved characters of RFC 3986; a character is a byte. */
  private static String encode(String bytes, boolean keepsSlashes) {
    var encoded = new StringBuilder(bytes.length());
    for (int i = 0; i < bytes.length(); i++) {
      char c = bytes.charAt(i);
      boolean isUnreserved = (c < 0x80 && Character.isLetterOrDigit(c)) || "-._~".indexOf(c) >= 0;
      if (isUnreserved || (keepsSlashes && c == '/')) {
        encoded.append(c);
      } else {
        ESCAPES.toHexDigits(encoded.append('%'), (byte) c);
      }
    }
    return encoded.toString();
  }

  private static Instant instant(String time) {
    try {
      if (TIME.matcher(time).matches()) {
        return LocalDateTime.of(
                Integer.parseInt(time, 0, 4, 10),
                Integer.parseInt(time, 4, 6, 10),
                Integer.parseInt(time, 6, 8, 10),
                Integer.parseInt(time, 9, 11, 10),
                Integer.parseInt(time, 11, 13, 10),
                Integer.parseInt(time, 13, 15, 10))
            .toInstant(ZoneOffset.UTC);
      }
    } catch (DateTimeException e) {
      // Falls through to the one message for every unusable time.
    }
    throw incomplete("X-Amz-Date takes a time like 20261130T185500Z");
  }

  private static String required(Map<String, String> parts, String name) {
    var value = parts.get(name);
    if (value == null) {
      boolean isHeaderOrParameter = name.equals("Date") || name.equals("Expires");
      throw incomplete("the signature has no " + (isHeaderOrParameter ? "X-Amz-" : "") + name);
    }
    return value;
  }

  /** The server gives each byte of a header as one character. */
  private static byte[] latin1(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  private static SqsException incomplete(String text) {
    return SqsError.INCOMPLETE_SIGNATURE.because(text);
  }
}
