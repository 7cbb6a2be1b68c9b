package dev.queencell.http.server;

import dev.queencell.platform.Interrupts;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts connections while a service starts, and keeps them in order for its server. The kernel's
 * accept queue holds only {@code net.core.somaxconn} connections, and the clients beyond that
 * number would run into their connect timeout.
 */
public final class EarlyAcceptor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EarlyAcceptor.class);

  /** How soon the thread notices {@link #finish}. */
  private static final int ACCEPT_TIMEOUT_MS = 20;

  private final Queue<SocketChannel> accepted = new ConcurrentLinkedQueue<>();
  private final Thread thread;
  private volatile boolean isFinished;

  /** Accepts up to {@code connectionsMax} connections; later ones stay in the kernel's queue. */
  public EarlyAcceptor(ServerSocketChannel socket, int connectionsMax) {
    thread =
        Thread.ofPlatform().daemon().name("early-accept").start(() -> run(socket, connectionsMax));
  }

  /** Whether a client waits for the service. */
  public boolean hasClients() {
    return !accepted.isEmpty();
  }

  /** Stops accepting, and returns the connections, oldest first, for a {@link Listener}. */
  public Queue<SocketChannel> finish() {
    isFinished = true;
    Interrupts.await(() -> thread.join(Duration.ofSeconds(10)));
    return accepted;
  }

  /** Closes the connections that no server has taken. */
  @Override
  public void close() throws IOException {
    for (var client = finish().poll(); client != null; client = accepted.poll()) {
      client.close();
    }
  }

  private void run(ServerSocketChannel socket, int connectionsMax) {
    var listener = socket.socket();
    for (int count = 0; count < connectionsMax && !isFinished; ) {
      try {
        listener.setSoTimeout(ACCEPT_TIMEOUT_MS);
        accepted.add(listener.accept().getChannel());
        count++;
      } catch (SocketTimeoutException e) {
        // Nobody connected.
      } catch (IOException e) {
        LOG.warn("further clients wait in the kernel's accept queue: {}", e.toString());
        return;
      }
    }
  }
}
