package dev.queencell.http.server;

import dev.queencell.http.Headers;
import dev.queencell.platform.token.Sha256;
import org.eclipse.jetty.server.Request;

/**
 * A view of a request exactly as its client sent it, for verifying its signature. All other views
 * of a request show its path normalised and its body decompressed, with headers to match.
 */
public final class AsSent {
  private final ConnectionExchange exchange;
  private final String path;
  private final Headers headers;

  /** Null when the body is read as it was sent. */
  private final PlainBody plainBody;

  public AsSent(ConnectionExchange exchange) {
    this.exchange = exchange;
    if (exchange instanceof JettyExchange jetty) {
      var sent = Request.unWrap(jetty.request);
      path = sent.getHttpURI().getPath();
      headers = new Headers(sent.getHeaders());
      plainBody = jetty.request instanceof PlainBody plain ? plain : null;
    } else {
      path = ((DirectExchange) exchange).sentPath;
      headers = exchange.headers();
      plainBody = null;
    }
  }

  public String method() {
    return exchange.method();
  }

  public String path() {
    return path;
  }

  /** Null for none. */
  public String query() {
    return exchange.query();
  }

  public Headers headers() {
    return headers;
  }

  /**
   * The SHA-256 of the body as it was sent. Call this only once.
   *
   * @param read the whole body, as the exchange returned it
   */
  public byte[] bodyHash(byte[] read) {
    return plainBody == null ? Sha256.of(read) : plainBody.sentHash();
  }
}
