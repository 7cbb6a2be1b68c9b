package dev.queencell.http.server;

import dev.queencell.http.selector.WatchedEndPoint;
import io.javalin.http.Context;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.server.Request;

/**
 * Fails the write of an answer of which the client takes nothing for a while, so that the answer's
 * memory comes back. A slow client is not cut, since each byte that it takes counts as life.
 */
public final class StalledAnswer {
  private StalledAnswer() {}

  /** Watches the answer that a route is about to write. */
  public static void watch(Context ctx, long stallMsMax) {
    watch(ServletContextRequest.getServletContextRequest(ctx.req()), stallMsMax, () -> {});
  }

  static void watch(Request request, long stallMsMax, Runnable onOver) {
    var endPoint = WatchedEndPoint.of(request);
    long beforeMs = endPoint.getIdleTimeout();
    endPoint.notIdle();
    endPoint.setIdleTimeout(stallMsMax);
    Request.addCompletionListener(
        request,
        _ -> {
          endPoint.setIdleTimeout(beforeMs);
          onOver.run();
        });
  }
}
