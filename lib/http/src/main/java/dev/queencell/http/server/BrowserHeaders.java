package dev.queencell.http.server;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Detects cross-origin browser requests from their headers, to prevent cross-site request forgery.
 * Programs send none of these headers, and so never count as cross-origin ("foreign").
 *
 * <p>Browsers send {@code Sec-Fetch-Site} only over TLS and to loopback. Elsewhere {@code Origin}
 * decides, which they send with everything but a plain GET, and lastly {@code Referer}. A page of
 * another origin can't set the {@code X-Forwarded-} headers without a preflight, so these are
 * trusted from any client.
 *
 * @param header returns the value of a header by its name; null when it is missing
 */
public record BrowserHeaders(UnaryOperator<String> header) {
  private static final String SITE = "Sec-Fetch-Site";
  private static final String ORIGIN = "Origin";
  private static final String REFERER = "Referer";
  private static final String LANGUAGE = "Accept-Language";

  /**
   * The headers that a proxy removes after its check, so that the next server does not check them
   * against its own host name.
   */
  public static final List<String> NAMES =
      Stream.of(SITE, ORIGIN, REFERER, LANGUAGE).map(BrowserHeaders::lowerCase).toList();

  private static final Pattern URL = Pattern.compile("(https?)://([^/?#]+).*");
  private static final int ECHOED_CHARS_MAX = 100;

  /** Whether a browser may have sent the request. Cheap enough for every request. */
  public boolean isPresent() {
    return has(SITE) || has(ORIGIN) || has(REFERER) || hasBrowserAgent();
  }

  /** Whether the browser opens the address as a page. */
  public boolean isNavigation() {
    return "navigate".equalsIgnoreCase(header.apply("Sec-Fetch-Mode"));
  }

  /**
   * Whether the browser reached a reverse proxy over TLS or loopback, and the proxy this server.
   */
  public boolean isSecureAndForwarded() {
    return has(SITE) && (has("X-Forwarded-For") || has("X-Forwarded-Proto") || has("Forwarded"));
  }

  /**
   * Whether a page of another origin caused the request.
   *
   * @param isChangingGet true for a GET that changes something. An image can cause it, over plain
   *     HTTP without any header about its origin; so a browser has to name a page of this origin
   */
  public boolean isForeign(boolean isChangingGet) {
    var site = header.apply(SITE);
    if (site != null) {
      return site.equalsIgnoreCase("cross-site") || site.equalsIgnoreCase("same-site");
    }
    if (has(ORIGIN)) {
      return !isOwn(header.apply(ORIGIN));
    }
    return isChangingGet && (has(REFERER) ? !isOwn(header.apply(REFERER)) : hasBrowserAgent());
  }

  /** The headers by which a request is foreign, for the text of its refusal. */
  public String cause() {
    if (has(SITE)) {
      return shown(SITE);
    }
    if (!has(ORIGIN) && !has(REFERER)) {
      return "the request has no Origin or Referer header";
    }
    return "%s, but %s and %s; a reverse proxy must pass the host with its port in one of the two"
        .formatted(shown(has(ORIGIN) ? ORIGIN : REFERER), shown("Host"), shown("X-Forwarded-Host"));
  }

  /** PowerShell calls itself Mozilla too, and Node names a language; only browsers do both. */
  private boolean hasBrowserAgent() {
    return has(LANGUAGE) && value("User-Agent").startsWith("mozilla/");
  }

  /** Whether a URL names the host and port that the browser called, before any reverse proxy. */
  private boolean isOwn(String url) {
    var parts = URL.matcher(lowerCase(url));
    if (!parts.matches()) {
      return false;
    }
    var usualPort = parts.group(1).equals("https") ? "443" : "80";
    var page = withPort(parts.group(2), usualPort);
    var forwardedPort = first("X-Forwarded-Port");
    return Stream.of(value("Host"), first("X-Forwarded-Host"))
        .anyMatch(host ->
            page.equals(withPort(host, usualPort)) || page.equals(withPort(host, forwardedPort)));
  }

  private static String withPort(String host, String port) {
    return host.lastIndexOf(':') > host.lastIndexOf(']') ? host : host + ":" + port;
  }

  /** Of a chain of reverse proxies, the first one saw the browser. */
  private String first(String name) {
    return value(name).split(",", 2)[0].strip();
  }

  private String value(String name) {
    return lowerCase(Objects.requireNonNullElse(header.apply(name), ""));
  }

  private boolean has(String name) {
    return header.apply(name) != null;
  }

  private String shown(String name) {
    var value = Objects.requireNonNullElse(header.apply(name), "absent");
    return name + " is " + value.substring(0, Math.min(value.length(), ECHOED_CHARS_MAX));
  }

  private static String lowerCase(String text) {
    return text.toLowerCase(Locale.ROOT);
  }
}
