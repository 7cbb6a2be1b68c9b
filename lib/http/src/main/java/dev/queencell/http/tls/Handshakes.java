package dev.queencell.http.tls;

import dev.queencell.platform.share.ClientNetwork;
import dev.queencell.platform.share.FairQueue;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the TLS key exchanges of a server on one thread, within the CPU limit of a {@link
 * HandshakeShare}. No API key is known yet, so handshakes are served round robin by client network:
 * a client that connects for each request waits behind its own handshakes.
 *
 * <p>Holds at most one handshake step for each open connection. Thread-safe.
 */
final class Handshakes implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Handshakes.class);

  /**
   * A queued step of one client's TLS handshake, which processes the bytes that the client has
   * sent.
   *
   * @param peer null when the socket has closed
   */
  record Step(InetAddress peer, Runnable work) {}

  /** Guarded by this. */
  private final FairQueue<Object, Step> waiting =
      new FairQueue<>(step -> step.peer == null ? "" : ClientNetwork.of(step.peer));

  private final Thread thread =
      Thread.ofPlatform().daemon().name("tls-handshakes").unstarted(this::run);

  void start() {
    thread.start();
  }

  synchronized void add(Step step) {
    waiting.add(step);
    notifyAll();
  }

  synchronized void remove(Step step) {
    waiting.remove(step);
  }

  synchronized int waiting() {
    return waiting.size();
  }

  private synchronized Step next() throws InterruptedException {
    while (waiting.isEmpty()) {
      wait();
    }
    return waiting.poll(_ -> true);
  }

  /** Charges CPU time: the wall clock also runs while the cell's cap has stopped the thread. */
  private void run() {
    var share = new HandshakeShare(Runtime.getRuntime().availableProcessors(), System.nanoTime());
    var threads = ManagementFactory.getThreadMXBean();
    long chargedNanos = threads.getCurrentThreadCpuTime();
    try {
      while (true) {
        runLogged(next());
        long usedNanos = threads.getCurrentThreadCpuTime();
        TimeUnit.NANOSECONDS.sleep(share.charge(usedNanos - chargedNanos, System.nanoTime()));
        chargedNanos = usedNanos;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void runLogged(Step step) {
    try {
      step.work.run();
    } catch (RuntimeException | Error e) {
      LOG.error("a TLS handshake failed unexpectedly", e);
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
