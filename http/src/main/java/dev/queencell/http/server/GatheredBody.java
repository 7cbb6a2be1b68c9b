package dev.queencell.http.server;

import dev.queencell.http.selector.WatchedEndPoint;
import java.util.function.Consumer;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.thread.Invocable;

/** Reads a body of known length into one array, without a thread. Serves one request. */
final class GatheredBody implements Invocable.Task {
  /** A larger body holds a share of a memory budget, for which other requests may wait. */
  private static final int SMALL_BYTES_MAX = 16 * 1024;

  private final HttpExchange exchange;
  private final Request request;
  private final byte[] bytes;
  private final Consumer<byte[]> whole;
  private final Runnable onBroken;
  private int read;

  GatheredBody(
      HttpExchange exchange,
      Request request,
      int length,
      Consumer<byte[]> whole,
      Runnable onBroken) {
    this.exchange = exchange;
    this.request = request;
    this.bytes = new byte[length];
    this.whole = whole;
    this.onBroken = onBroken;
  }

  @Override
  public InvocationType getInvocationType() {
    return InvocationType.NON_BLOCKING;
  }

  @Override
  public void run() {
    while (read < bytes.length) {
      var chunk = request.read();
      if (chunk == null) {
        if (bytes.length > SMALL_BYTES_MAX) {
          exchange.shortenIdleTimeout(HttpExchange.SILENCE_MS_MAX);
        }
        request.demand(this);
        return;
      }
      if (Content.Chunk.isFailure(chunk)) {
        exchange.bodyTimedOut = HttpServer.isTimeout(chunk.getFailure());
        broken();
        return;
      }
      int length = Math.min(chunk.remaining(), bytes.length - read);
      chunk.getByteBuffer().get(bytes, read, length);
      read += length;
      chunk.release();
      if (chunk.isLast() && read < bytes.length) {
        broken();
        return;
      }
      if (length > 0 && read < bytes.length && !exchange.isSecure()) {
        // Jetty would fetch the rest with a system call for each of its small buffers. It hands
        // these bytes back in chunks, each of which is then copied onto itself.
        WatchedEndPoint.of(request).readAhead(bytes, read);
      }
    }
    exchange.restoreIdleTimeout();
    whole.accept(bytes);
  }

  private void broken() {
    exchange.restoreIdleTimeout();
    onBroken.run();
  }
}
