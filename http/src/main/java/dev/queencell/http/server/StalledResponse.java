package dev.queencell.http.server;

import io.javalin.http.Context;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;

/**
 * Fails the write of an answer of which the client takes nothing for a while, so that the answer's
 * memory comes back. A slow client is not cut, since each byte that it takes counts as life.
 */
public final class StalledResponse {
  private StalledResponse() {}

  /** Watches the answer that a route is about to write. */
  public static void watch(Context ctx, long stallMsMax) {
    var request = ServletContextRequest.getServletContextRequest(ctx.req());
    JettyBridge.of(request).connection.shortenIdleTimeout(stallMsMax);
  }
}
