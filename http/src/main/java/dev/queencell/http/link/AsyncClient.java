package dev.queencell.http.link;

import dev.queencell.http.selector.OutboundConnection;
import dev.queencell.http.selector.SelectorTurn;
import dev.queencell.http.selector.WatchedConnector;
import dev.queencell.http.server.HttpServer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls other servers on the threads of an {@link HttpServer}: a request goes out on the thread
 * that asks for it, and its answer is handed on by the selector's thread that read it, so that
 * nothing is handed from thread to thread and nothing waits. HTTP/1.1 in the plain, one call at a
 * time on a connection, the one that was used last first.
 *
 * <p>An idle connection is watched, so that one that its server closes is known at once; one that
 * was idle for a minute is closed. When a call finds a server gone, all idle connections to it are
 * closed, since they are most likely dead too. What is left is the instant in which a server closes
 * a connection that is just being used: a call that may be repeated and whose used connection ended
 * without a byte of an answer is sent once more, on a new one.
 *
 * <p>Nothing has a timer of its own: one look, four times a second, ends what is late.
 *
 * <p>Thread-safe. Give it to one server.
 */
public final class AsyncClient {
  record Address(String host, int port) {}

  private static final Logger LOG = LoggerFactory.getLogger(AsyncClient.class);
  private static final long LOOK_INTERVAL_MS = 250;

  private final IdleConnections idle = new IdleConnections();

  /** Null: every call goes over HTTP. */
  private final Links links;

  private final AtomicInteger inUse = new AtomicInteger();
  private final AtomicLong repeats = new AtomicLong();
  final SpareBuffer buffers = new SpareBuffer();
  private final Queue<Call> fresh = new ConcurrentLinkedQueue<>();

  /** Seen by the looking thread alone. */
  private final List<Call> waiting = new ArrayList<>();

  private volatile WatchedConnector server;

  /**
   * @param links whether servers are asked for links
   */
  public AsyncClient(boolean links) {
    this.links = links ? new Links(this) : null;
  }

  /** The server whose threads are used. */
  public void attach(WatchedConnector used) {
    server = used;
    used.getScheduler().schedule(this::look, LOOK_INTERVAL_MS, TimeUnit.MILLISECONDS);
  }

  /**
   * A request that {@link Call#send} sends.
   *
   * @param request head and body
   * @param repeatable whether it may be sent once more
   * @param timeoutMs how long the other side may be silent
   */
  public Call call(
      String host,
      int port,
      ByteBuffer request,
      boolean repeatable,
      long timeoutMs,
      AnswerReceiver receiver) {
    return new Call(new Address(host, port), request, repeatable, timeoutMs, receiver);
  }

  /** Connections that carry a call, or will. */
  public int connectionsInUse() {
    return inUse.get();
  }

  /** Connections kept for later. */
  public int connectionsIdle() {
    return idle.count();
  }

  /** Calls that were sent once more. */
  public long repeats() {
    return repeats.get();
  }

  /** A request and what has become of it. */
  public final class Call {
    private final Address address;
    private final ByteBuffer request;
    private final boolean repeatable;
    private final long timeoutNanos;
    private final AnswerReceiver receiver;
    private final AtomicReference<Transport> connection = new AtomicReference<>();
    private int number;
    private boolean overHttp;
    boolean isHead;

    /** Null when it is part of the request, and at the end: the list of calls keeps this longer. */
    private ByteBuffer body;

    /** Null when the request is whole. */
    Upload upload;

    private volatile long deadlineNanos;
    private volatile boolean held;
    private volatile boolean answered;
    private volatile boolean over;
    private boolean repeated;

    /** Seen by the looking thread alone. */
    private boolean lasts;

    private Call(
        Address address,
        ByteBuffer request,
        boolean repeatable,
        long timeoutMs,
        AnswerReceiver receiver) {
      this.address = address;
      this.request = request;
      this.repeatable = repeatable;
      this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
      this.receiver = receiver;
      this.deadlineNanos = System.nanoTime() + timeoutNanos;
    }

    /** No link carries it: servers answer only a few kinds of requests there. */
    public Call overHttp() {
      overHttp = true;
      return this;
    }

    /** Its answer has no body, whatever length that announces. */
    public Call forHead() {
      isHead = true;
      return overHttp();
    }

    /** Its body, when that is too large to be copied behind its head. */
    public Call with(byte[] large) {
      body = ByteBuffer.wrap(large);
      return overHttp();
    }

    /** Its body is yet to come. Nothing of the answer is read before that has been sent. */
    public Call with(Upload body) {
      upload = body;
      held = true;
      return overHttp();
    }

    /** Sends it. Once; the receiver may be told of its answer before this returns. */
    public void send() {
      inUse.incrementAndGet();
      fresh.add(this);
      if (SelectorTurn.isOne()) {
        AsyncClient.this.send(this);
      } else {
        later(() -> AsyncClient.this.send(this));
      }
    }

    /** Ends it as {@link AnswerReceiver.Failure#CANCELLED} soon, unless it has ended before. */
    public void cancel() {
      later(() -> fail(AnswerReceiver.Failure.CANCELLED));
    }

    /** The receiver takes more. */
    public void resume() {
      deadlineNanos = System.nanoTime() + timeoutNanos;
      held = false;
      var used = connection.get();
      if (used != null && !over) {
        used.resume(this);
      }
    }

    Address address() {
      return address;
    }

    /** A link carries it under this number. */
    void sentOver(LinkClient link, int asNumber) {
      number = asNumber;
      connection.set(link);
    }

    int number() {
      return number;
    }

    /**
     * The other side has a piece of the upload to take, and as long for it as for an answer; or has
     * taken it, and whoever sends the next one may take its time.
     */
    void hasToTake(boolean piece) {
      deadlineNanos = System.nanoTime() + timeoutNanos;
      held = !piece;
    }

    /** What was to follow the head has been sent, or broke off. On the selector's thread. */
    void uploaded(boolean whole) {
      deadlineNanos = System.nanoTime() + timeoutNanos;
      held = false;
      if (!whole) {
        fail(AnswerReceiver.Failure.CUT_SHORT);
      }
    }

    ByteBuffer[] request() {
      return body == null
          ? new ByteBuffer[] {request.duplicate()}
          : new ByteBuffer[] {request.duplicate(), body.duplicate()};
    }

    void begins(int status, HttpFields headers, long lengthBytes) {
      answered = true;
      receiver.begins(status, headers, lengthBytes);
    }

    void body(ByteBuffer bytes) {
      receiver.body(bytes);
    }

    boolean more() {
      deadlineNanos = System.nanoTime() + timeoutNanos;
      // Said before it is asked: the answer may be taken back on another thread at once.
      held = true;
      boolean goesOn = receiver.more();
      if (goesOn) {
        held = false;
      }
      return goesOn;
    }

    /** The whole answer was read. */
    void ends(ClientConnection used, boolean reusable) {
      if (reusable) {
        idle.keep(used);
      } else {
        used.close();
      }
      ended();
    }

    /** The whole answer was read from a link. */
    void ended() {
      over = true;
      body = null;
      inUse.decrementAndGet();
      receiver.ends();
    }

    /** What carried it broke. On the selector's thread. */
    void broke(Transport broken) {
      if (over || connection.get() != broken) {
        return;
      }
      if (!answered) {
        idle.closeAll(address);
      }
      if (!answered && repeatable && !repeated && broken.hasRested()) {
        repeated = true;
        repeats.incrementAndGet();
        deadlineNanos = System.nanoTime() + timeoutNanos;
        connection.set(null);
        connect(this);
      } else {
        fail(AnswerReceiver.Failure.BROKEN);
      }
    }

    private void fail(AnswerReceiver.Failure failure) {
      if (over) {
        return;
      }
      over = true;
      body = null;
      inUse.decrementAndGet();
      var used = connection.get();
      if (used != null) {
        used.drop(this);
      }
      receiver.fails(failure);
    }

    /** True once nothing more is to be done about it. */
    private boolean look(long nanoTime) {
      if (over) {
        return true;
      }
      if (!held && nanoTime - deadlineNanos >= 0) {
        later(
            () -> {
              if (!held && System.nanoTime() - deadlineNanos >= 0) {
                fail(AnswerReceiver.Failure.TIMED_OUT);
              }
            });
      } else if (!lasts && !answered) {
        lasts = true;
        later(this::tellThatItLasts);
      }
      return false;
    }

    private void tellThatItLasts() {
      if (!over && !answered) {
        receiver.lasts();
      }
    }
  }

  /** Has the selector's thread do something soon; any thread may ask. */
  public void later(Runnable task) {
    server.later(task);
  }

  /** An idle connection has ended. */
  void ended(ClientConnection connection) {
    idle.remove(connection);
  }

  /** The listener whose selector and scheduler are used. */
  WatchedConnector connector() {
    return server;
  }

  /** On the selector's thread. */
  private void send(Call call) {
    if (call.over) {
      return;
    }
    var link = links == null || call.overHttp ? null : links.to(call.address);
    if (link != null && link.isLeaving()) {
      call.fail(AnswerReceiver.Failure.UNREACHABLE);
    } else if (link == null || !link.begin(call)) {
      sendAlone(call);
    }
  }

  /** Sends a call over HTTP. */
  void sendAlone(Call call) {
    for (var kept = idle.take(call.address); kept != null; kept = idle.take(call.address)) {
      if (!call.repeatable && kept.hasEnded()) {
        kept.close();
      } else if (begin(kept, call)) {
        return;
      }
    }
    connect(call);
  }

  private static boolean begin(ClientConnection connection, Call call) {
    call.connection.set(connection);
    return connection.begin(call);
  }

  /** On a thread of its own: the name may have to be asked for. */
  private void connect(Call call) {
    Thread.ofVirtual()
        .name("connect")
        .start(
            () -> {
              var connecting = new Connecting(call);
              try {
                var channel = OutboundConnection.connect(call.address.host, call.address.port);
                channel.configureBlocking(false);
                server.register(channel, connecting);
              } catch (IOException | RuntimeException e) {
                LOG.debug("no connection to {}: {}", call.address, e.toString());
                idle.closeAll(call.address);
                connecting.failed();
              }
            });
  }

  /** A connection that is opened for a call. */
  private final class Connecting implements OutboundConnection {
    private final Call call;
    private ClientConnection connection;

    Connecting(Call call) {
      this.call = call;
    }

    @Override
    public Connection connection(EndPoint endPoint, Executor executor) {
      connection = new ClientConnection(endPoint, executor, AsyncClient.this, call.address);
      return connection;
    }

    @Override
    public void opened() {
      later(
          () -> {
            if (call.over) {
              idle.keep(connection);
            } else if (begin(connection, call)) {
              connection.fillMore();
            } else {
              call.fail(AnswerReceiver.Failure.UNREACHABLE);
            }
          });
    }

    @Override
    public void failed() {
      later(() -> call.fail(AnswerReceiver.Failure.UNREACHABLE));
    }
  }

  private void look() {
    try {
      for (var call = fresh.poll(); call != null; call = fresh.poll()) {
        waiting.add(call);
      }
      long now = System.nanoTime();
      waiting.removeIf(call -> call.look(now));
      idle.closeRested(now);
    } finally {
      server.getScheduler().schedule(this::look, LOOK_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }
  }
}
