package dev.queencell.http.server;

import dev.queencell.http.Headers;
import dev.queencell.platform.token.Sha256;
import org.eclipse.jetty.server.Request;

/**
 * A request as its client sent it, which is what a signature covers. All other views of a request
 * show its path in the plain spelling, and its body unpacked, with headers to match.
 */
public final class AsSent {
  private final Request sent;

  /** Null when the body is read as it was sent. */
  private final PlainBody plainBody;

  public AsSent(HttpExchange exchange) {
    sent = Request.unWrap(exchange.request);
    plainBody = exchange.request instanceof PlainBody plain ? plain : null;
  }

  public String method() {
    return sent.getMethod();
  }

  public String path() {
    return sent.getHttpURI().getPath();
  }

  /** Null for none. */
  public String query() {
    return sent.getHttpURI().getQuery();
  }

  public Headers headers() {
    return new Headers(sent.getHeaders());
  }

  /**
   * The SHA-256 of the body. To be asked once.
   *
   * @param read the whole body, as the exchange gave it
   */
  public byte[] bodyHash(byte[] read) {
    return plainBody == null ? Sha256.of(read) : plainBody.sentHash();
  }
}
