package dev.queencell.http.link;

import dev.queencell.http.selector.OutboundConnection;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and keeps the links (connections that multiplex many requests) of one selector thread's
 * HTTP client, one to each server that supports them. While a link is being opened, calls wait for
 * it; otherwise the thousands that arrive after a restart would each open a connection. After a
 * failed attempt, calls use plain HTTP for a while.
 *
 * <p>Confined to the selector's thread.
 */
final class Links {
  private static final Logger LOG = LoggerFactory.getLogger(Links.class);
  private static final int HANDSHAKE_TIMEOUT_MS = 2_000;
  private static final int HANDSHAKE_BYTES_MAX = 4 * 1024;

  /** The pause after a failed upgrade: a restarting server is back soon. */
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The pause after a refused upgrade: that server offers no links. */
  private static final long REFUSED_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final SelectorClient selectorClient;
  private final Map<AsyncClient.Address, Peer> peers = new HashMap<>();
  private final Function<AsyncClient.Address, Peer> newPeer = Peer::new;

  Links(SelectorClient selectorClient) {
    this.selectorClient = selectorClient;
  }

  void send(Call call) {
    peers.computeIfAbsent(call.address, newPeer).send(call);
  }

  /**
   * The state of the link to one server: open, being opened while calls wait for it, or paused
   * after a failed attempt.
   */
  private final class Peer implements OutboundConnection {
    private final AsyncClient.Address address;
    private LinkClient link;

    /** The calls that wait for the attempt under way; empty between attempts. */
    private final List<Call> waiting = new ArrayList<>();

    /** Made on another thread, and {@link #link} once the selector serves it. */
    private volatile LinkClient made;

    private long notBeforeNanos = System.nanoTime();

    Peer(AsyncClient.Address address) {
      this.address = address;
    }

    private void send(Call call) {
      if (link != null && link.isClosed() && !link.hasJustLeft()) {
        link = null;
      }
      if (link != null || System.nanoTime() - notBeforeNanos < 0) {
        sendWithoutWaiting(call);
        return;
      }
      waiting.add(call);
      if (waiting.size() == 1) {
        Thread.ofVirtual().name("link").start(this::open);
      }
    }

    private void open() {
      try {
        upgrade(OutboundConnection.connect(address.host(), address.port()));
      } catch (IOException | RuntimeException e) {
        LOG.debug("no connection to {}: {}", address, e.toString());
        selectorClient.later(() -> endAttempt(RETRY_NANOS, Call::findsNoServer));
      }
    }

    private void upgrade(SocketChannel channel) {
      try {
        var status = requestUpgrade(channel);
        if (status.startsWith("101 ")) {
          selectorClient.register(channel, this);
        } else {
          channel.close();
          long pauseNanos = status.startsWith("503 ") ? RETRY_NANOS : REFUSED_NANOS;
          selectorClient.later(() -> endAttempt(pauseNanos, this::sendWithoutWaiting));
        }
      } catch (IOException | RuntimeException e) {
        LOG.debug("no link to {}: {}", address, e.toString());
        failed();
      }
    }

    /** Sends the upgrade request; returns the status and its reason. */
    private String requestUpgrade(SocketChannel channel) throws IOException {
      try {
        var socket = channel.socket();
        socket.setSoTimeout(HANDSHAKE_TIMEOUT_MS);
        var request =
            "GET %s HTTP/1.1\r\nHost: %s:%d\r\n%s\r\n"
                .formatted(LinkEnd.PATH, address.host(), address.port(), LinkEnd.UPGRADE_HEADERS);
        socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
        var head = head(socket.getInputStream());
        return head.substring(head.indexOf(' ') + 1);
      } catch (IOException | RuntimeException e) {
        channel.close();
        throw e;
      }
    }

    /** Reads the head of the response byte by byte, so that no frame after it is consumed. */
    private static String head(InputStream in) throws IOException {
      var head = new StringBuilder();
      while (head.indexOf("\r\n\r\n") < 0) {
        int next = in.read();
        if (next < 0 || head.length() == HANDSHAKE_BYTES_MAX) {
          throw new IOException("no response to the upgrade request");
        }
        head.append((char) next);
      }
      return head.toString();
    }

    @Override
    public Connection connection(EndPoint endPoint, Executor executor) {
      made = new LinkClient(endPoint, executor, selectorClient);
      return made;
    }

    @Override
    public void opened() {
      selectorClient.later(() -> {
        link = made;
        endAttempt(0, this::sendWithoutWaiting);
      });
    }

    @Override
    public void failed() {
      selectorClient.later(() -> endAttempt(RETRY_NANOS, this::sendWithoutWaiting));
    }

    /** Each call gets a task of its own, so that an exception in one does not strand the others. */
    private void endAttempt(long pauseNanos, Consumer<Call> next) {
      notBeforeNanos = System.nanoTime() + pauseNanos;
      waiting.forEach(call -> selectorClient.later(() -> next.accept(call)));
      waiting.clear();
    }

    private void sendWithoutWaiting(Call call) {
      selectorClient.send(call, link);
    }
  }
}
