package dev.queencell.state.edge;

import dev.queencell.http.sql.Tx;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.store.Database;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import tools.jackson.databind.node.ObjectNode;

/**
 * The changes that the edge must hear of, in commit order, handed to followers that wait for it. A
 * commit of this process wakes them at once ({@link #wake()}); a change made by another process or
 * by hand is found by looking again every second.
 *
 * <p>Thread-safe.
 */
public final class ChangeFeed implements AutoCloseable {
  /**
   * An answer to a follower.
   *
   * @param epoch which life of the database the numbers belong to
   * @param next the position to ask from next time
   * @param reset the follower's position is not of this feed, or too old: it must forget everything
   * @param changes what to forget, each with its number {@code seq}
   */
  public record Page(UUID epoch, long next, boolean reset, List<ObjectNode> changes) {}

  private record Position(UUID epoch, long firstSeq, long lastSeq) {}

  public static final int PAGE_ROWS_MAX = 1000;
  public static final long WAIT_MAX_MS = 30_000;

  private static final long LOOK_AGAIN_MS = 1_000;
  private static final Duration KEPT = Duration.ofDays(1);

  private final Database database;

  /** Opened and replaced by each wake. */
  private final AtomicReference<CountDownLatch> nextWake =
      new AtomicReference<>(new CountDownLatch(1));

  private volatile boolean closed;

  public ChangeFeed(Database database) {
    this.database = database;
  }

  /** Tells waiting followers to look. */
  public void wake() {
    nextWake.getAndSet(new CountDownLatch(1)).countDown();
  }

  /**
   * The changes after a position; waits for one if there is none yet.
   *
   * @param epoch null for a follower that remembers nothing, which learns where the feed stands
   * @param waitMs at most this long, and at most {@link #WAIT_MAX_MS}
   */
  public Page after(UUID epoch, long seq, long waitMs) throws InterruptedException {
    long deadline =
        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.min(waitMs, WAIT_MAX_MS));
    while (true) {
      var wake = nextWake.get();
      var page = database.transaction(tx -> look(tx, epoch, seq));
      long leftMs = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
      if (page.reset() || !page.changes().isEmpty() || leftMs <= 0) {
        return page;
      }
      if (closed) {
        throw Refusal.unavailable("the service is stopping");
      }
      var _ = wake.await(Math.min(leftMs, LOOK_AGAIN_MS), TimeUnit.MILLISECONDS);
    }
  }

  /** Answers all that wait, so that a stop need not wait for them. */
  @Override
  public void close() {
    closed = true;
    wake();
  }

  /** Drops rows that every living follower has long seen; answers how many. */
  public int prune() {
    return database.transaction(tx -> tx.change("edge/prune_changes", (double) KEPT.toSeconds()));
  }

  private static Page look(Tx tx, UUID epoch, long seq) throws SQLException {
    var now = tx.one("edge/feed_position", Position.class).orElseThrow();
    if (!now.epoch().equals(epoch) || seq > now.lastSeq() || seq < now.firstSeq() - 1) {
      return new Page(now.epoch(), now.lastSeq(), true, List.of());
    }
    var changes = tx.list("edge/changes_after", ObjectNode.class, seq, PAGE_ROWS_MAX);
    long next = changes.isEmpty() ? seq : changes.getLast().get("seq").longValue();
    return new Page(now.epoch(), next, false, changes);
  }
}
