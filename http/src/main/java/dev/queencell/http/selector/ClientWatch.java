package dev.queencell.http.selector;

import io.javalin.http.Context;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;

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
    return source(ctx).watch(onGone);
  }

  /** Whether the client has closed its sending side. Waits for a read on the selector's thread. */
  static boolean hasEnded(Context ctx) {
    return source(ctx).hasClientEnded();
  }

  private static Source source(Context ctx) {
    var request = ServletContextRequest.getServletContextRequest(ctx.req());
    return (Source) request.getConnectionMetaData().getConnection().getEndPoint();
  }

  /** The end point of a request that Javalin serves. */
  interface Source {
    ClientWatch watch(Runnable onGone);

    boolean hasClientEnded();
  }

  /** Ends the watch. Idempotent. */
  @Override
  void close();
}
