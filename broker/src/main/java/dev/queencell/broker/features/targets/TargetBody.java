package dev.queencell.broker.features.targets;

import dev.queencell.api.targets.DueTarget;
import dev.queencell.api.targets.TargetHeaders;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.engine.TargetCommands;
import dev.queencell.broker.engine.TargetCommands.Change;
import dev.queencell.broker.engine.TargetCommands.From;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Parses and checks the body of a request that sets a target. Which addresses a target may have is
 * the proxy's decision. No refusal quotes a value, since most are secret.
 */
final class TargetBody {
  private static final int URL_CHARS_MAX = 2_048;
  private static final int PORT_MAX = 65_535;
  private static final int SECRETS_MAX = 2;
  private static final int SECRET_CHARS_MAX = 128;

  /** The sizes of a key that Standard Webhooks allows. */
  private static final int KEY_BYTES_MIN = 24;

  private static final int KEY_BYTES_MAX = 64;
  private static final int HEADERS_MAX = 8;
  private static final int HEADER_VALUE_CHARS_MAX = 4_096;
  private static final int HEADERS_CHARS_MAX = 8_192;
  private static final int TIMEOUT_SECONDS_MAX = 900;
  private static final int CONCURRENCY_MAX = 1_000;

  private static final Pattern HEADER_NAME = Pattern.compile("[\\w!#$%&'*+.^`|~-]{1,64}");
  private static final Pattern PRINTABLE = Pattern.compile("[ -~]*");

  private TargetBody() {}

  static Change parse(String queue, Fields body) {
    return new Change(
        queue,
        body.has("url") ? url(body) : null,
        body.has("secrets") ? secrets(body) : null,
        body.raw("headers") == null ? null : headers(body),
        number(body, "timeoutSeconds", TargetCommands.TIMEOUT_SECONDS_DEFAULT, TIMEOUT_SECONDS_MAX),
        number(body, "concurrency", TargetCommands.CONCURRENCY_DEFAULT, CONCURRENCY_MAX),
        from(body),
        body.flagOr(false, "resume"));
  }

  private static String url(Fields body) {
    var text = body.text("url", URL_CHARS_MAX);
    URI url;
    try {
      url = new URI(text);
    } catch (URISyntaxException e) {
      throw body.wrong("url", "is no URL: " + e.getReason());
    }
    if (!PRINTABLE.matcher(text).matches()) {
      throw body.wrong(
          "url", "must be ASCII; percent-encode its path, and give its host in Punycode");
    }
    if (url.getHost() == null
        && url.getRawAuthority() != null
        && url.getRawAuthority().contains("_")) {
      throw body.wrong(
          "url", "can't have an underscore in its host; use a name with hyphens, or an IP address");
    }
    boolean isHttp = "https".equals(url.getScheme()) || "http".equals(url.getScheme());
    if (!isHttp || url.getHost() == null || url.getPort() == 0 || url.getPort() > PORT_MAX) {
      throw body.wrong("url", "must begin with https:// or http://, a host and an optional port");
    }
    if (url.getRawUserInfo() != null || url.getRawFragment() != null) {
      throw body.wrong("url", "can't have a user or a fragment; credentials go into headers");
    }
    return text;
  }

  private static List<String> secrets(Fields body) {
    var secrets = body.texts("secrets", SECRETS_MAX, SECRET_CHARS_MAX);
    if (secrets.isEmpty() || !secrets.stream().allMatch(TargetBody::isSecret)) {
      throw body.wrong(
          "secrets",
          "must be one or two strings, each %s and %d to %d random bytes in base64"
              .formatted(DueTarget.SECRET_PREFIX, KEY_BYTES_MIN, KEY_BYTES_MAX));
    }
    return List.copyOf(secrets);
  }

  private static boolean isSecret(String text) {
    if (!text.startsWith(DueTarget.SECRET_PREFIX)) {
      return false;
    }
    try {
      var key = Base64.getDecoder().decode(text.substring(DueTarget.SECRET_PREFIX.length()));
      return key.length >= KEY_BYTES_MIN && key.length <= KEY_BYTES_MAX;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static Map<String, String> headers(Fields body) {
    var sent = body.object("headers");
    if (sent == null) {
      return Map.of();
    }
    var headers = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    int chars = 0;
    for (var name : List.copyOf(sent.names())) {
      if (!HEADER_NAME.matcher(name).matches()) {
        throw body.wrong("headers", "must have HTTP header names of at most 64 characters");
      }
      if (TargetHeaders.isReserved(name)) {
        throw sent.wrong(name, "is a header that only the cell sets");
      }
      var value = sent.text(name, HEADER_VALUE_CHARS_MAX);
      if (!PRINTABLE.matcher(value).matches() || headers.put(name, value) != null) {
        throw sent.wrong(name, "must be given once, in printable ASCII");
      }
      chars += name.length() + value.length();
    }
    if (headers.size() > HEADERS_MAX || chars > HEADERS_CHARS_MAX) {
      throw body.wrong(
          "headers",
          "must hold at most %d entries, and at most %d characters in total"
              .formatted(HEADERS_MAX, HEADERS_CHARS_MAX));
    }
    return Map.copyOf(headers);
  }

  /** A whole number from 1; its default for null, and empty when it is left out. */
  private static OptionalInt number(Fields body, String name, int byDefault, int max) {
    if (body.raw(name) == null) {
      return OptionalInt.empty();
    }
    long value = body.countOr(byDefault, name, 0, max + 1L);
    if (value < 1 || value > max) {
      throw body.wrong(name, "must be from 1 to " + max);
    }
    return OptionalInt.of((int) value);
  }

  private static From from(Fields body) {
    return switch (body.textOr(null, "from", SECRET_CHARS_MAX)) {
      case null -> null;
      case "all" -> From.ALL;
      case "new" -> From.NEW;
      default -> throw body.wrong("from", "must be \"all\" or \"new\"");
    };
  }
}
