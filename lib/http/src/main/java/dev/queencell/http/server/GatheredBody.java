package dev.queencell.http.server;

import java.util.function.Consumer;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.thread.Invocable;

/**
 * Reads a request body of known length into one array, without blocking a thread. One instance per
 * request.
 */
final class GatheredBody implements Invocable.Task {
  private final JettyExchange exchange;
  private final Request request;
  private final byte[] bytes;
  private final Consumer<byte[]> whole;
  private final Runnable onBroken;
  private int read;

  GatheredBody(JettyExchange exchange, int length, Consumer<byte[]> whole, Runnable onBroken) {
    this.exchange = exchange;
    this.request = exchange.request;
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
        if (bytes.length > ConnectionExchange.SMALL_BODY_BYTES_MAX) {
          exchange.shortenIdleTimeout(ConnectionExchange.SILENCE_MS_MAX);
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
    }
    exchange.restoreIdleTimeout();
    whole.accept(bytes);
  }

  private void broken() {
    exchange.restoreIdleTimeout();
    onBroken.run();
  }
}
