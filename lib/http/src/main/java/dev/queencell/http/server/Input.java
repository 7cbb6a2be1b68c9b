package dev.queencell.http.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.BufferUtil;

/**
 * The input buffer of one client connection: the received bytes that no request has consumed yet.
 * They are read into a buffer that all connections of a selector share, and only what is left after
 * a turn of its event loop is copied. So an idle connection and a long poll hold no buffer.
 * Confined to the selector's thread.
 */
final class Input {
  private final EndPoint endPoint;
  private final ByteBuffer shared;

  /** In flush mode; null for none. */
  private ByteBuffer unread;

  /** Whether {@link #unread} is a part of the selector's buffer. */
  private boolean isLent;

  private boolean ended;
  private volatile long bytesRead;

  Input(EndPoint endPoint, ByteBuffer shared) {
    this.endPoint = endPoint;
    this.shared = shared;
  }

  boolean isEmpty() {
    return unreadBytes() == 0;
  }

  int unreadBytes() {
    return unread == null ? 0 : unread.remaining();
  }

  /** Whether the client has ended its side. Unread bytes may be left. */
  boolean hasEnded() {
    return ended;
  }

  /** Any thread may call it. */
  long bytesRead() {
    return bytesRead;
  }

  /** Only while not {@link #isEmpty}. */
  ByteBuffer unread() {
    return unread;
  }

  /**
   * Reads the socket once, and returns the number of new bytes. {@link #keep} must follow in the
   * same turn.
   *
   * @param bytesMax the buffer grows by no more; the selector's buffer must have that size
   */
  int fill(int bytesMax) {
    if (isEmpty()) {
      unread = shared.slice(0, bytesMax).limit(0);
      isLent = true;
    } else if (unread.remaining() == unread.capacity()) {
      moveTo(unread.capacity() + bytesMax);
    }
    return fill(unread);
  }

  private int fill(ByteBuffer buffer) {
    int filled;
    try {
      filled = ended ? -1 : endPoint.fill(buffer);
    } catch (IOException e) {
      filled = -1;
    }
    ended = filled < 0;
    bytesRead = bytesRead() + Math.max(0, filled);
    return Math.max(0, filled);
  }

  /** Moves the bytes that have arrived, straight from the socket once none are unread. */
  int take(byte[] into, int from, int bytesMax) {
    if (isEmpty()) {
      return fill(ByteBuffer.wrap(into).slice(from, bytesMax).limit(0));
    }
    int bytes = Math.min(bytesMax, unread.remaining());
    unread.get(into, from, bytes);
    return bytes;
  }

  void skip(int bytes) {
    unread.position(unread.position() + bytes);
  }

  void discard() {
    unread = null;
  }

  /** Takes the unread bytes out of the selector's buffer. */
  void keep() {
    if (isEmpty()) {
      unread = null;
    } else if (isLent) {
      moveTo(unread.remaining());
    }
  }

  private void moveTo(int capacityBytes) {
    unread = ByteBuffer.allocate(capacityBytes).put(unread).flip();
    isLent = false;
  }

  /** Removes and returns the unread bytes. */
  ByteBuffer handOver() {
    keep();
    var bytes = unread == null ? BufferUtil.EMPTY_BUFFER : unread;
    unread = null;
    return bytes;
  }

  /** Takes back the bytes that follow a request which was handed over. */
  void takeBack(ByteBuffer bytes) {
    unread = bytes;
    isLent = false;
  }
}
