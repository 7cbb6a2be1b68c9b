package dev.queencell.chaos.relay;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * A TCP proxy for fault injection: forwards connections from a local port to another, and delays,
 * stalls or cuts them according to its {@link Mode}. It uses two threads per connection, one for
 * each direction. Each checks the mode before it forwards what it has read, so that a stall holds
 * bytes and never loses or reorders them.
 *
 * <p>Thread-safe.
 */
final class Relay implements AutoCloseable {
  private static final int CHUNK_BYTES = 64 * 1024;
  private static final int CONNECTIONS_MAX = 1_000;
  private static final int CONNECT_TIMEOUT_MS = 5_000;

  /**
   * The network fault that the relay simulates.
   *
   * @param stalled connections stay open and nothing arrives, as when every packet is lost
   * @param cut connections are reset, new ones too
   * @param delayMs how long every chunk is held
   */
  record Mode(boolean stalled, boolean cut, long delayMs) {
    static final Mode PASS = delay(0);
    static final Mode STALL = new Mode(true, false, 0);
    static final Mode CUT = new Mode(false, true, 0);

    static Mode delay(long delayMs) {
      return new Mode(false, false, delayMs);
    }
  }

  private final ServerSocket listener;
  private final InetSocketAddress to;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private volatile Mode mode = Mode.PASS;

  private Relay(ServerSocket listener, InetSocketAddress to) {
    this.listener = listener;
    this.to = to;
  }

  /**
   * Listens on the loopback address.
   *
   * @param port 0 takes a free one
   */
  static Relay open(int port, InetSocketAddress to) throws IOException {
    var listener = new ServerSocket();
    listener.setReuseAddress(true);
    listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    var relay = new Relay(listener, to);
    Thread.ofVirtual().name("relay-accept").start(relay::accept);
    return relay;
  }

  int port() {
    return listener.getLocalPort();
  }

  /** Takes effect for all connections before it returns. */
  synchronized void set(Mode wanted) {
    mode = wanted;
    notifyAll();
    if (wanted.cut()) {
      open.forEach(Relay::reset);
    }
  }

  @Override
  public void close() {
    quietly(listener);
    set(Mode.CUT);
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        var client = listener.accept();
        if (mode.cut() || open.size() >= CONNECTIONS_MAX) {
          reset(client);
        } else {
          Thread.ofVirtual().name("relay-connection").start(() -> connect(client));
        }
      } catch (IOException e) {
        // Closed; or the client went away between the kernel's accept and ours.
      }
    }
  }

  private void connect(Socket client) {
    var server = new Socket();
    open.add(client);
    open.add(server);
    try {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      server.connect(to, CONNECT_TIMEOUT_MS);
      // The kernel may assign the free target port as our own end, which connects the socket to
      // itself.
      if (server.getLocalSocketAddress().equals(server.getRemoteSocketAddress())) {
        throw new IOException("connected to itself");
      }
      // A cut between the accept and here must not leave one connection over.
      if (mode.cut()) {
        throw new IOException("cut");
      }
      var back = Thread.ofVirtual().name("relay-back").start(() -> carry(server, client));
      carry(client, server);
      back.join();
    } catch (IOException e) {
      reset(client);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      quietly(client);
      quietly(server);
      open.remove(client);
      open.remove(server);
    }
  }

  /** One direction, to the end of what is sent; an error ends both. */
  private void carry(Socket from, Socket into) {
    var chunk = new byte[CHUNK_BYTES];
    try {
      var in = from.getInputStream();
      var out = into.getOutputStream();
      for (int read = in.read(chunk); read >= 0; read = in.read(chunk)) {
        awaitPassage();
        out.write(chunk, 0, read);
      }
      awaitPassage();
      into.shutdownOutput();
    } catch (IOException e) {
      reset(from);
      reset(into);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits as long as the mode requires; a cut ends the wait and resets the connection. */
  private void awaitPassage() throws InterruptedException {
    synchronized (this) {
      while (mode.stalled()) {
        wait();
      }
    }
    TimeUnit.MILLISECONDS.sleep(mode.delayMs());
  }

  /** Resets a connection, without a FIN that would look like a complete stream to the other end. */
  private static void reset(Socket socket) {
    try (socket) {
      socket.setSoLinger(true, 0);
    } catch (IOException e) {
      // It is closed already.
    }
  }

  private static void quietly(Closeable closeable) {
    try {
      closeable.close();
    } catch (IOException e) {
      // There is nothing left to do with it.
    }
  }
}
