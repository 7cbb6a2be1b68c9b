package dev.queencell.http.selector;

import io.javalin.http.Context;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;

/**
 * Notifies a waiting handler that its client has disconnected (FIN or RST), which the server would
 * otherwise notice only when it writes the response. Open a watch around a long wait, and close it
 * before responding.
 *
 * <p>A FIN may also come from a client that has only closed its sending side and still reads. The
 * request therefore still gets a response.
 *
 * <p>Bytes of a pipelined next request are kept for the connection. While watched, a connection is
 * exempt from the idle timeout.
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

  /**
   * The connection of a request that Javalin serves, as a source of notifications that the client
   * has disconnected.
   */
  interface Source {
    ClientWatch watch(Runnable onGone);

    boolean hasClientEnded();
  }

  /** Ends the watch. Idempotent. */
  @Override
  void close();
}
