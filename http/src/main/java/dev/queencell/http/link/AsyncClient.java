package dev.queencell.http.link;

import dev.queencell.http.selector.OutboundConnection;
import dev.queencell.http.selector.WatchedConnector;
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
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls other servers on the threads of an {@code HttpServer}: a request goes out on the thread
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

  final IdleConnections idle = new IdleConnections();

  /** Null: every call goes over HTTP. */
  private final Links links;

  final AtomicInteger inUse = new AtomicInteger();
  final AtomicLong repeats = new AtomicLong();
  final SpareBuffer buffers = new SpareBuffer();
  final Queue<Call> fresh = new ConcurrentLinkedQueue<>();

  private final Queue<Address> brokenOff = new ConcurrentLinkedQueue<>();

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
    return new Call(this, new Address(host, port), request, repeatable, timeoutMs, receiver);
  }

  /** Ends the calls to a server that is known to be gone, as if their connections had broken. */
  public void breakOff(String host, int port) {
    brokenOff.add(new Address(host, port));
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
  void send(Call call) {
    if (call.isOver()) {
      return;
    }
    var link = links == null || call.overHttp ? null : links.to(call.address());
    if (link != null && link.isLeaving()) {
      call.fail(AnswerReceiver.Failure.UNREACHABLE);
    } else if (link == null || !link.begin(call)) {
      sendAlone(call);
    }
  }

  /** Sends a call over HTTP. */
  void sendAlone(Call call) {
    for (var kept = idle.take(call.address()); kept != null; kept = idle.take(call.address())) {
      if (!call.repeatable && kept.hasEnded()) {
        kept.close();
      } else if (call.sendOver(kept)) {
        return;
      }
    }
    connect(call);
  }

  /** On a thread of its own: the name may have to be asked for. */
  void connect(Call call) {
    Thread.ofVirtual()
        .name("connect")
        .start(
            () -> {
              var connecting = new Connecting(call);
              try {
                var channel = OutboundConnection.connect(call.address().host, call.address().port);
                channel.configureBlocking(false);
                server.register(channel, connecting);
              } catch (IOException | RuntimeException e) {
                LOG.debug("no connection to {}: {}", call.address(), e.toString());
                idle.closeAll(call.address());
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
      connection = new ClientConnection(endPoint, executor, AsyncClient.this, call.address());
      return connection;
    }

    @Override
    public void opened() {
      later(
          () -> {
            if (call.isOver()) {
              idle.keep(connection);
            } else if (call.sendOver(connection)) {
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
      for (var gone = brokenOff.poll(); gone != null; gone = brokenOff.poll()) {
        for (var call : waiting) {
          if (call.address().equals(gone)) {
            later(() -> call.fail(AnswerReceiver.Failure.BROKEN));
          }
        }
      }
    } finally {
      server.getScheduler().schedule(this::look, LOOK_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }
  }
}
