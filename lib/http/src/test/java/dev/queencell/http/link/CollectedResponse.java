package dev.queencell.http.link;

import dev.queencell.http.Headers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Collects the response to one call of an {@link AsyncClient}. In holding mode it requests the next
 * chunk only when the test does.
 */
public final class CollectedResponse implements ResponseReceiver {
  final CompletableFuture<byte[]> outcome = new CompletableFuture<>();
  final BlockingQueue<Integer> pieces = new LinkedBlockingQueue<>();
  private final ByteArrayOutputStream body = new ByteArrayOutputStream();
  private final boolean holds;
  volatile int status;
  volatile Headers fields;
  volatile long announced;
  private int inPiece;
  Call call;

  public CollectedResponse(boolean holds) {
    this.holds = holds;
  }

  @Override
  public void begins(int code, Headers headers, long lengthBytes) {
    status = code;
    fields = headers;
    announced = lengthBytes;
  }

  @Override
  public void body(ByteBuffer bytes) {
    var copy = new byte[bytes.remaining()];
    bytes.get(copy);
    body.writeBytes(copy);
    inPiece += copy.length;
  }

  @Override
  public boolean more() {
    pieces.add(inPiece);
    inPiece = 0;
    return !holds;
  }

  @Override
  public void ends() {
    outcome.complete(body.toByteArray());
  }

  @Override
  public void fails(ResponseReceiver.Failure failure) {
    outcome.completeExceptionally(new IOException(failure.name()));
  }

  public String text() throws Exception {
    return new String(outcome.get(), StandardCharsets.US_ASCII);
  }

  String failure() throws InterruptedException {
    try {
      outcome.get();
      return null;
    } catch (ExecutionException e) {
      return e.getCause().getMessage();
    }
  }
}
