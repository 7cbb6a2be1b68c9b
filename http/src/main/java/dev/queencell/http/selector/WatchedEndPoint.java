package dev.queencell.http.selector;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.ConstantThrowable;
import org.eclipse.jetty.util.thread.Invocable;
import org.eclipse.jetty.util.thread.Scheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's socket that detects a disconnect while a request waits, and makes as few system calls
 * as it can.
 *
 * <p>Jetty takes a socket out of the selector's interest when it has become readable, puts it in
 * again for the next request, and reads once more to learn that nothing is there: three system
 * calls a request. Here it stays in while the selector's own thread reads, and is taken out when it
 * becomes readable again while nobody wants to read: then the client is early, or has gone. (Left
 * in for another thread, it would be selected over and over until that one has read.) And a read
 * that had room for more has taken all there was, until the selector says otherwise, which it does
 * as long as there is something.
 *
 * <p>Jetty's HTTP connection asks the selector for readability only between requests, so that while
 * a handler runs the slot for that interest is free. A watch takes the slot: when the socket
 * becomes readable it reads. The end of the stream means that the client has gone; bytes are an
 * early next request and go to a stash that {@link #fill} serves first. {@link #unwatch()} empties
 * the slot again, and since it takes the same lock as the watch's read, that read never runs beside
 * the connection's.
 */
public final class WatchedEndPoint extends SocketChannelEndPoint {
  private static final Logger LOG = LoggerFactory.getLogger(WatchedEndPoint.class);

  /** An early request beyond this stays in the socket; its client is alive, which is enough. */
  private static final int STASH_BYTES_MAX = 4096;

  private final SelectorThread selector;
  private SelectionKey selectionKey;
  private final Executor executor;
  private final Executor handshakes;
  private final long idleTimeoutMs;
  private final Object lock = new Object();

  /** Guarded by {@link #lock}; null while nobody watches. */
  private Watch watch;

  /** In flush mode; null while empty. Written under {@link #lock}. */
  private volatile ByteBuffer stash;

  /** The callback of {@link #checkDisconnect}; null for none. Confined to the selector's thread. */
  private Runnable onDisconnect;

  /** The disconnect check has opened a {@link Watch}. Confined to the selector's thread. */
  private boolean checkBecameWatch;

  /** The socket stays in the selector's read interest. Confined to the selector's thread. */
  private boolean interestKept;

  /** The last read emptied the socket's receive buffer. */
  private volatile boolean drained;

  /** A write is incomplete, so the selector's interest has to be updated. */
  private volatile boolean writing;

  /** See {@link #lend}. Confined to the selector's thread. */
  private boolean lending;

  WatchedEndPoint(
      SocketChannel channel,
      SelectorThread selector,
      SelectionKey key,
      Scheduler scheduler,
      Executor executor,
      Executor handshakes,
      long idleTimeoutMs) {
    super(channel, selector, key, scheduler);
    this.selector = selector;
    this.selectionKey = key;
    this.executor = executor;
    this.handshakes = handshakes;
    this.idleTimeoutMs = idleTimeoutMs;
    setIdleTimeout(idleTimeoutMs);
  }

  public static WatchedEndPoint of(Request request) {
    var endPoint = request.getConnectionMetaData().getConnection().getEndPoint();
    // Under TLS the socket lies below; a stash then holds encrypted bytes.
    return (WatchedEndPoint) (endPoint instanceof EndPoint.Wrapper tls ? tls.unwrap() : endPoint);
  }

  /** The thread that serves this connection. */
  public SelectorThread selector() {
    return selector;
  }

  /**
   * Reports a disconnect that the selector notices during a request; the read interest that stays
   * registered is enough for that. Only on the selector's thread.
   *
   * @param onGone null ends it
   */
  public void checkDisconnect(Runnable onGone) {
    onDisconnect = onGone;
    if (onGone == null && checkBecameWatch) {
      checkBecameWatch = false;
      unwatch();
    } else if (onGone != null && !(drained && interestKept)) {
      probeSocket();
    }
  }

  /** Reads the socket once, between watches; true when the client has ended its side. */
  boolean hasClientEnded() {
    synchronized (lock) {
      try {
        drained = false;
        return readOnce();
      } catch (IOException e) {
        LOG.debug("a client has reset its connection: {}", e.toString());
        return true;
      }
    }
  }

  /** Reads a socket that became readable during a request: early bytes, or a disconnect. */
  private void probeSocket() {
    synchronized (lock) {
      try {
        if (watch != null) {
          return;
        }
        if (!readOnce()) {
          if (!interestKept) {
            // The selector has lost its interest, and the end may yet come: under TLS it follows an
            // alert.
            checkBecameWatch = true;
            beginWatch(onDisconnect);
          }
          return;
        }
      } catch (IOException e) {
        LOG.debug("a client has reset its connection: {}", e.toString());
      }
    }
    var callback = onDisconnect;
    onDisconnect = null;
    callback.run();
  }

  void watch(Runnable onGone) {
    setIdleTimeout(0);
    synchronized (lock) {
      if (watch == null) {
        beginWatch(onGone);
      } else {
        watch.onGone = onGone;
      }
    }
  }

  private void beginWatch(Runnable onGone) {
    watch = new Watch(onGone);
    fillInterested(watch);
  }

  void unwatch() {
    synchronized (lock) {
      if (watch == null) {
        return;
      }
      watch = null;
      // The slot holds the look or nothing; failing it is Jetty's way to empty the slot.
      getFillInterest().onFail(new ConstantThrowable("no longer watched"));
    }
    notIdle();
    setIdleTimeout(idleTimeoutMs);
  }

  /**
   * While this is set, a write keeps no reference to its buffers: the bytes that the socket does
   * not take at once are copied. Only on the selector's thread, and not under TLS.
   */
  public void lend(boolean buffersAreLent) {
    lending = buffersAreLent;
  }

  @Override
  public void write(Callback callback, ByteBuffer... buffers) {
    if (!lending) {
      super.write(callback, buffers);
      return;
    }
    boolean complete;
    try {
      complete = flush(buffers);
    } catch (IOException e) {
      callback.failed(e);
      return;
    }
    if (complete) {
      callback.succeeded();
      return;
    }
    var rest = ByteBuffer.allocate(Math.toIntExact(BufferUtil.remaining(buffers)));
    for (var buffer : buffers) {
      rest.put(buffer);
    }
    super.write(callback, rest.flip());
  }

  @Override
  public int fill(ByteBuffer buffer) throws IOException {
    if (stash == null) {
      return fillFromSocket(buffer);
    }
    synchronized (lock) {
      int position = BufferUtil.flipToFill(buffer);
      int moved = BufferUtil.put(stash, buffer);
      BufferUtil.flipToFlush(buffer, position);
      if (!stash.hasRemaining()) {
        stash = null;
      }
      return moved;
    }
  }

  /**
   * Reads what has arrived of a body's rest with one system call, and has {@link #fill} serve it.
   * Only while Jetty's own buffer is empty, and not under TLS.
   *
   * @param body is filled from {@code from} on
   */
  public void readAhead(byte[] body, int from) {
    if (stash != null) {
      return;
    }
    var rest = ByteBuffer.wrap(body, from, body.length - from).slice().limit(0);
    try {
      if (fillFromSocket(rest) > 0) {
        // The selector reports whatever follows the body.
        drained = true;
        synchronized (lock) {
          stash = rest;
        }
      }
    } catch (IOException e) {
      LOG.debug("a client has reset its connection: {}", e.toString());
    }
  }

  private int fillFromSocket(ByteBuffer buffer) throws IOException {
    if (drained && !isInputShutdown()) {
      return 0;
    }
    int space = BufferUtil.space(buffer);
    int filled = super.fill(buffer);
    drained = filled >= 0 && filled < space;
    return filled;
  }

  @Override
  public Runnable onSelected() {
    int ready = selectionKey.readyOps();
    if ((ready & SelectionKey.OP_READ) != 0) {
      drained = false;
    }
    if ((ready & SelectionKey.OP_WRITE) != 0) {
      writing = false;
    }
    var task = super.onSelected();
    if (ready != SelectionKey.OP_READ) {
      interestKept = false;
      return task;
    }
    // Checked after Jetty has cleared the interest: a later reader registers it again.
    boolean wanted = isFillInterested();
    if (wanted && getConnection() instanceof SslConnection tls && tls.getBytesOut() == 0) {
      // The first answer of TLS takes milliseconds of arithmetic, for which no request should wait.
      interestKept = false;
      handshakes.execute(task);
      return null;
    }
    interestKept =
        wanted && Invocable.getInvocationType(task) == Invocable.InvocationType.NON_BLOCKING;
    if (!wanted && onDisconnect != null) {
      probeSocket();
    }
    if (interestKept) {
      // As a turn, so that what the request starts on this selector needs no hand-over.
      selector.now(task);
      return null;
    }
    return wanted ? task : null;
  }

  @Override
  public void updateKey() {
    if (!interestKept || writing) {
      super.updateKey();
    }
  }

  @Override
  protected void onIncompleteFlush() {
    writing = true;
    super.onIncompleteFlush();
    // Jetty relies on the update that was left out.
    selector.submit(ignored -> updateKey());
  }

  @Override
  public void replaceKey(SelectionKey newKey) {
    selectionKey = newKey;
    super.replaceKey(newKey);
  }

  @Override
  protected void needsFillInterest() {
    // Stashed bytes are no news to the selector. On another thread, since the connection registers
    // its interest from inside the loop that the notice would enter.
    if (stash != null && watch == null) {
      executor.execute(() -> getFillInterest().fillable());
    } else {
      super.needsFillInterest();
    }
  }

  /** Reads once; true when the client has gone. */
  private boolean readOnce() throws IOException {
    var stashed = stash;
    var buffer = ByteBuffer.allocate(STASH_BYTES_MAX);
    if (stashed != null) {
      buffer.put(stashed.duplicate());
    }
    buffer.flip();
    int before = buffer.remaining();
    boolean ended = fillFromSocket(buffer) < 0;
    if (buffer.remaining() > before) {
      stash = buffer;
    }
    return ended;
  }

  /** A watch's callback for a readable socket. */
  private final class Watch implements Callback {
    private Runnable onGone;

    Watch(Runnable onGone) {
      this.onGone = onGone;
    }

    // The client is reported under the lock, so that nothing is reported after unwatch().

    @Override
    public void succeeded() {
      synchronized (lock) {
        try {
          if (watch != this) {
            return;
          }
          if (readOnce()) {
            gone();
          } else if (stash == null || stash.remaining() < STASH_BYTES_MAX) {
            fillInterested(this);
          }
        } catch (IOException e) {
          gone();
        }
      }
    }

    @Override
    public void failed(Throwable cause) {
      synchronized (lock) {
        if (watch == this) {
          gone();
        }
      }
    }

    private void gone() {
      watch = null;
      // An answer may follow, which a client that does not read must not hold for ever.
      notIdle();
      setIdleTimeout(idleTimeoutMs);
      onGone.run();
    }
  }
}
