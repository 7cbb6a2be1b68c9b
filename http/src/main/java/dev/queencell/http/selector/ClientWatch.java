package dev.queencell.http.selector;

import io.javalin.http.Context;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.server.Request;

/**
 * Tells a blocked handler that its client went away (FIN or RST), which the server by itself would
 * notice only when it writes the answer. Open one around a long wait, close it before answering.
 *
 * <p>A FIN may also come from a client that has only ended its sending side and still reads. The
 * request is therefore still answered.
 *
 * <p>A client that sends its next request early loses nothing: bytes that the watch meets are kept
 * for the connection. While watched, a connection is exempt from the idle timeout.
 */
public interface ClientWatch extends AutoCloseable {

  /**
   * Starts watching the connection of {@code ctx}. The request's body must have been read.
   *
   * @param onGone called at most once when the client has gone; never after {@link #close()} has
   *     returned
   */
  static ClientWatch open(Context ctx, Runnable onGone) {
    return open(ServletContextRequest.getServletContextRequest(ctx.req()), onGone);
  }

  static ClientWatch open(Request request, Runnable onGone) {
    var endPoint = WatchedEndPoint.of(request);
    endPoint.watch(onGone);
    return endPoint::unwatch;
  }

  /**
   * Whether the client has closed its sending side. Costs a read; not allowed while a watch is
   * open.
   */
  static boolean hasEnded(Context ctx) {
    return WatchedEndPoint.of(ServletContextRequest.getServletContextRequest(ctx.req()))
        .hasClientEnded();
  }

  /** Gives the connection back to the server. Idempotent. */
  @Override
  void close();
}
