package dev.queencell.proxy.features.targets;

import dev.queencell.api.targets.DueTarget;
import dev.queencell.api.targets.TargetHeaders;
import dev.queencell.http.TraceContext;
import dev.queencell.platform.process.BuildIdentity;
import dev.queencell.platform.token.Sha256;
import dev.queencell.proxy.egress.Endpoints;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Builds the requests that a target gets, signed by <a
 * href="https://www.standardwebhooks.com">Standard Webhooks</a>. Tenants' text is escaped, so that
 * it can't end a header, and survives the servers on its way.
 */
record SignedCall(DueTarget target, InstantSource clock) {
  static final String CHALLENGE = "queen-challenge";

  private static final String HEADER_PREFIX = "queen-header-";
  private static final String USER_AGENT = "QueenCell/" + BuildIdentity.read().version();

  Endpoints.Request of(Job job) {
    var headers = headers(job.field("deliveryAttempt"));
    headers.put("queen-partition", escapedValue(job.field("partition")));
    headers.put("queen-transaction-id", escapedValue(job.field("transactionId")));
    headers.put("queen-created-at", job.field("createdAt"));
    if (job.field("lastAttempt").equals("true")) {
      headers.put("queen-last-attempt", "true");
    }
    job.headers()
        .forEach(
            (name, value) -> headers.put(HEADER_PREFIX + escapedName(name), escapedValue(value)));
    var trace =
        TraceContext.of(
            job.headers().getOrDefault(TraceContext.PARENT, ""),
            job.headers().getOrDefault(TraceContext.STATE, ""));
    if (trace != null) {
      headers.put(TraceContext.PARENT, trace.parent());
      if (!trace.state().isEmpty()) {
        headers.put(TraceContext.STATE, trace.state());
      }
    }
    return signed(job.field("id"), headers, job.payload());
  }

  /** The request for consent. Its body is JSON, since many receivers parse before they look. */
  Endpoints.Request challenge(String nonce) {
    var headers = headers("0");
    headers.put(CHALLENGE, nonce);
    return signed("challenge_" + nonce, headers, Endpoints.Body.of("{}"));
  }

  private Map<String, String> headers(String attempt) {
    var headers = new LinkedHashMap<String, String>();
    target.headers().forEach((name, value) -> headers.put(name.toLowerCase(Locale.ROOT), value));
    headers.put("user-agent", USER_AGENT);
    headers.put("content-type", "application/json");
    headers.put("queen-queue", escapedValue(target.queue()));
    headers.put(TargetHeaders.ATTEMPT, attempt);
    return headers;
  }

  private Endpoints.Request signed(String id, Map<String, String> headers, Endpoints.Body body) {
    var timestamp = Long.toString(clock.instant().getEpochSecond());
    var prefix = (id + "." + timestamp + ".").getBytes(StandardCharsets.UTF_8);
    headers.put("webhook-id", id);
    headers.put("webhook-timestamp", timestamp);
    headers.put(
        "webhook-signature",
        target.secrets().stream()
            .map(secret -> "v1," + signature(secret, prefix, body))
            .collect(Collectors.joining(" ")));
    return new Endpoints.Request(
        target.tenant().toString(),
        URI.create(target.url()),
        headers,
        body,
        TimeUnit.SECONDS.toMillis(target.timeoutSeconds()));
  }

  private static String signature(String secret, byte[] prefix, Endpoints.Body body) {
    var key = Base64.getDecoder().decode(secret.substring(DueTarget.SECRET_PREFIX.length()));
    try {
      var mac = Sha256.mac(key);
      mac.update(prefix);
      body.writeTo(
          new OutputStream() {
            @Override
            public void write(int one) {
              mac.update((byte) one);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
              mac.update(bytes, offset, length);
            }
          });
      return Base64.getEncoder().encodeToString(mac.doFinal());
    } catch (IOException e) {
      throw new IllegalStateException("can't sign a call", e);
    }
  }

  /** Percent-encodes all but visible ASCII, and the plus, which some decoders read as a space. */
  private static String escapedValue(String text) {
    var escaped = new StringBuilder(text.length());
    for (byte one : text.getBytes(StandardCharsets.UTF_8)) {
      if (one > ' ' && one <= '~' && one != '%' && one != '+') {
        escaped.append((char) one);
      } else {
        HexFormat.of().withUpperCase().toHexDigits(escaped.append('%'), one);
      }
    }
    return escaped.toString();
  }

  /**
   * Keeps a name to small letters, digits and hyphens: HTTP loses the case, and nginx and WSGI drop
   * names with other characters. Two hyphens stand for the percent sign.
   */
  private static String escapedName(String name) {
    var bytes = name.getBytes(StandardCharsets.UTF_8);
    var escaped = new StringBuilder(bytes.length);
    for (int i = 0; i < bytes.length; i++) {
      if (isPlain(bytes[i]) || (bytes[i] == '-' && i + 1 < bytes.length && isPlain(bytes[i + 1]))) {
        escaped.append((char) bytes[i]);
      } else {
        HexFormat.of().toHexDigits(escaped.append("--"), bytes[i]);
      }
    }
    return escaped.toString();
  }

  private static boolean isPlain(byte one) {
    return (one >= 'a' && one <= 'z') || (one >= '0' && one <= '9');
  }
}
