package dev.queencell.http.server;

import io.javalin.http.Context;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;

/**
 * Sets a write timeout on a response, which fails if the client reads nothing for a while, so that
 * its memory is freed. A slow client is not cut off, since each byte that it reads restarts the
 * timeout.
 */
public final class StalledResponse {
  private StalledResponse() {}

  /** Watches the response that a route is about to write. */
  public static void watch(Context ctx, long stallMsMax) {
    var request = ServletContextRequest.getServletContextRequest(ctx.req());
    JettyBridge.of(request).connection.shortenIdleTimeout(stallMsMax);
  }
}
