package dev.queencell.http.link;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.Blocker;

/**
 * A request body that is streamed instead of being held in memory: it is read from the client and
 * written to the server chunk by chunk, with chunked encoding if its length is unknown. Blocks the
 * sending thread.
 */
public final class Upload {
  private static final int CHUNK_BYTES = 32 * 1024;

  private final InputStream body;
  private final long lengthBytes;
  private volatile boolean begun;
  private Runnable onSent = () -> {};

  /**
   * @param lengthBytes -1 when it is not known
   */
  public Upload(InputStream body, long lengthBytes) {
    this.body = body;
    this.lengthBytes = lengthBytes;
  }

  /** Sets the action that runs on the sending thread once the whole body is sent. */
  public Upload onSent(Runnable action) {
    onSent = action;
    return this;
  }

  /** True once reading the body has begun: the call can't be retried then. */
  public boolean isBegun() {
    return begun;
  }

  /** Adds {@code Content-Length}, or {@code Transfer-Encoding} when the length is unknown. */
  public void announce(BiConsumer<String, String> header) {
    if (lengthBytes < 0) {
      header.accept("Transfer-Encoding", "chunked");
    } else {
      header.accept("Content-Length", Long.toString(lengthBytes));
    }
  }

  /**
   * Sends the head of a call and the body.
   *
   * @return false when the body broke off
   * @throws IOException when the other side takes no more
   */
  boolean send(Call call, EndPoint to) throws IOException {
    begun = true;
    write(call, to, call.request());
    var chunk = new byte[CHUNK_BYTES];
    while (true) {
      int read;
      try {
        read = body.read(chunk);
      } catch (IOException e) {
        return false;
      }
      if (read < 0) {
        break;
      }
      var bytes = ByteBuffer.wrap(chunk, 0, read);
      if (lengthBytes >= 0) {
        write(call, to, bytes);
      } else if (read > 0) {
        write(call, to, ascii(Integer.toHexString(read) + "\r\n"), bytes, ascii("\r\n"));
      }
    }
    if (lengthBytes < 0) {
      write(call, to, ascii("0\r\n\r\n"));
    }
    onSent.run();
    return true;
  }

  private static void write(Call call, EndPoint to, ByteBuffer... bytes) throws IOException {
    call.awaitsServer(true);
    try (var written = Blocker.callback()) {
      to.write(written, bytes);
      written.block();
    }
    call.awaitsServer(false);
  }

  private static ByteBuffer ascii(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII));
  }
}
