package dev.queencell.proxy.directory;

import dev.queencell.http.Interrupts;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the change feed on a thread of its own, so that what was revoked or suspended stops
 * working at once. While the service is away it tries again and again; the feed remembers what it
 * said meanwhile, and says {@code reset} when it doesn't.
 */
public final class ChangeFollower implements AutoCloseable {
  /** Is told what changed, after the directory forgot it. */
  @FunctionalInterface
  public interface Listener {
    /** The kind of a change of everything: the feed lost its thread. */
    String ALL = "all";

    /**
     * Something changed.
     *
     * @param kind the feed's word for it
     * @param clusterId whose, or empty
     */
    void changed(String kind, String clusterId);
  }

  private static final Logger LOG = LoggerFactory.getLogger(ChangeFollower.class);
  private static final long RETRY_PAUSE_MS = 250;

  /** The two services start side by side. */
  private static final long START_WAIT_MS = 10_000;

  private static final long START_PAUSE_MS = 200;

  private final StateClient service;
  private final Directory directory;
  private final Thread thread = Thread.ofVirtual().name("change-feed").unstarted(this::follow);
  private final Optional<StateClient.Feed> firstPage;
  private Listener listener;
  private volatile boolean closed;
  private volatile boolean connected;
  private volatile long lostAtNanos = System.nanoTime();
  private String epoch;
  private long next;

  /**
   * Takes a position in the feed. Waits for the service unless the directory knows some clusters.
   *
   * @throws IllegalStateException when the service does not come
   */
  public ChangeFollower(StateClient service, Directory directory) {
    this.service = service;
    this.directory = directory;
    this.firstPage = awaitService();
  }

  private Optional<StateClient.Feed> awaitService() {
    long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(START_WAIT_MS);
    while (true) {
      try {
        return Optional.of(service.feedStart());
      } catch (StateAwayException e) {
        if (directory.clusters() > 0) {
          LOG.warn("{}; starting with what was known before", e.getMessage());
          return Optional.empty();
        }
        if (System.nanoTime() - deadlineNs >= 0) {
          throw new IllegalStateException(
              "no tenant state at %s: %s".formatted(service.base, e.getMessage()), e);
        }
        Interrupts.sleep(START_PAUSE_MS);
      }
    }
  }

  /** Follows the feed from that position, or from whenever the service is there. */
  public void start(Listener told) {
    listener = told;
    firstPage.ifPresent(this::take);
    connected = firstPage.isPresent();
    thread.start();
  }

  /** True while the feed answers. */
  public boolean isConnected() {
    return connected;
  }

  /** True while the feed answers, and for so long afterwards. */
  public boolean wasConnectedWithin(long ms) {
    return connected || TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lostAtNanos) < ms;
  }

  /** Stops following; the interrupt cuts the connection of a running poll. */
  @Override
  public void close() {
    closed = true;
    thread.interrupt();
  }

  private void follow() {
    while (!closed) {
      try {
        take(epoch == null ? service.feedStart() : service.feedAfter(epoch, next));
        noteConnected();
      } catch (StateAwayException e) {
        noteAway(e);
        Interrupts.sleep(RETRY_PAUSE_MS);
      } catch (RuntimeException e) {
        LOG.error("a page of the change feed is unusable; forgetting everything", e);
        directory.doubtAll();
        listener.changed(Listener.ALL, "");
        Interrupts.sleep(RETRY_PAUSE_MS);
      }
    }
  }

  private void take(StateClient.Feed page) {
    if (page.reset()) {
      directory.doubtAll();
      listener.changed(Listener.ALL, "");
    }
    for (var change : page.changes()) {
      directory.forget(change);
      listener.changed(
          change.path("kind").asString(Listener.ALL), change.path("cluster_id").asString(""));
    }
    epoch = page.epoch();
    next = page.next();
  }

  private void noteConnected() {
    if (!connected) {
      connected = true;
      LOG.info("the tenant state is back; following its changes from {}", next);
    }
  }

  private void noteAway(StateAwayException e) {
    if (connected && !closed) {
      lostAtNanos = System.nanoTime();
      connected = false;
      LOG.warn("{}; working from memory", e.getMessage());
    }
  }
}
