package dev.queencell.state.edge;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.control.MailHealth;
import dev.queencell.state.control.Mutation;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.SqsPairs;
import dev.queencell.state.store.Database;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The feed of changes to clusters (tenants' sets of queues), keys and sessions, in commit order.
 * Proxies (the followers) long-poll it to invalidate their caches. A commit in this process wakes
 * them at once ({@link #committed}); a change made by another process or by hand is found by the
 * next {@link #wake}.
 *
 * <p>Each poll also renews its proxy's row in the database, so every process that serves the feed
 * can tell its followers how many proxies share the tenants' limits.
 *
 * <p>Thread-safe.
 */
public final class ChangeFeed implements AutoCloseable {
  /**
   * The response to a proxy's poll of the change feed.
   *
   * @param epoch identifies the incarnation of the database that the sequence numbers belong to
   * @param next the position for the next poll
   * @param reset the proxy's position is from another epoch, or too old: it must drop its whole
   *     cache
   * @param changes the entries to invalidate, each with its number {@code seq}
   * @param complete false while the database can't commit: expired keys are not announced then
   * @param proxies the number of live proxies; null without any, and while the database can't
   *     record their polls
   * @param ages the database's ages, for the proxy's metrics
   * @param mail the counts of sent and failed mails, for the same metrics
   * @param purgeAgeSeconds the age of the oldest unfinished purge, likewise; 0 without one
   * @param backups the age of each cell's last backup, and the muted clusters, likewise
   */
  public record Page(
      UUID epoch,
      long next,
      boolean reset,
      List<ObjectNode> changes,
      boolean complete,
      Integer proxies,
      JsonNode ages,
      JsonNode mail,
      long purgeAgeSeconds,
      JsonNode backups) {}

  /**
   * What a proxy says of itself in a poll; all but the id may be missing.
   *
   * @param id of its process
   * @param replaces the id of the process before it, which may have ended without leaving
   * @param proxies the number of proxies that it knows, or 0; another number ends the wait
   * @param enforce its own setting for the enforcement of limits
   * @param targets its mode of targets
   */
  public record Follower(UUID id, UUID replaces, long proxies, Boolean enforce, String targets) {}

  private record Position(UUID epoch, long firstSeq, long lastSeq, Integer proxies) {}

  private static final Logger LOG = LoggerFactory.getLogger(ChangeFeed.class);

  public static final int PAGE_ROWS_MAX = 1000;
  public static final long WAIT_MAX_MS = 30_000;

  private static final Duration KEPT = Duration.ofDays(1);

  /**
   * New clusters and keys are batched for this long, so that a burst of them costs a proxy few
   * calls.
   */
  private static final long GATHER_MS = 200;

  private final Database database;
  private final BackupGauges backupGauges = new BackupGauges();
  private final SqsPairs sqsPairs;
  private final Followers followers = new Followers();

  /** Opened and replaced by each wake. */
  private final AtomicReference<CountDownLatch> nextWake =
      new AtomicReference<>(new CountDownLatch(1));

  private volatile boolean closed;

  public ChangeFeed(Database database, SqsPairs sqsPairs) {
    this.sqsPairs = sqsPairs;
    this.database = database;
  }

  /**
   * Wakes the waiting followers after a commit.
   *
   * @param awaitedSeq the change that the proxies are to apply before this returns; 0 for none
   */
  public void committed(long awaitedSeq) {
    wake();
    if (awaitedSeq > 0) {
      Interrupts.await(() -> followers.awaitApplied(awaitedSeq));
    }
  }

  /** {@link #await} for a proxy that has applied the feed up to that position. */
  public Page follow(Follower follower, UUID epoch, long seq, long waitMs)
      throws InterruptedException {
    if (follower.replaces() != null) {
      leave(follower.replaces());
    }
    followers.polled(follower.id(), seq);
    record("edge/note_proxy", follower.id(), follower.enforce(), follower.targets());
    long gatherMs = Math.min(waitMs, GATHER_MS);
    followers.gather(seq, gatherMs);
    return await(epoch, seq, waitMs - gatherMs, follower.proxies());
  }

  /** Unregisters a proxy that has stopped: it is not counted, and no change waits for it. */
  public void leave(UUID follower) {
    followers.left(follower);
    record("edge/forget_proxy", follower);
  }

  /** A database that only reads must still serve the feed, which carries revocations. */
  private void record(String statement, Object... parameters) {
    try {
      if (database.primary().unwritable() == null) {
        database.transaction(tx -> tx.change(statement, parameters));
      }
    } catch (HttpProblem e) {
      LOG.debug("can't count the proxies: {}", e.getMessage());
    }
  }

  /** Announces the beginning of a month, once: the monthly blocks end with it. */
  public static void announceMonth(Mutation tx) throws SQLException {
    if (tx.change("edge/begin_month") > 0) {
      tx.everythingChanged();
    }
  }

  /** Has all waiting followers look at the feed again. */
  public void wake() {
    nextWake.getAndSet(new CountDownLatch(1)).countDown();
  }

  /**
   * The changes after a position; waits for one if there is none yet.
   *
   * @param epoch null for a follower with an empty cache, which gets the feed's current position
   * @param waitMs at most this long, and at most {@link #WAIT_MAX_MS}
   * @param knownProxies another number of proxies ends the wait; 0 for a caller that knows none
   */
  Page await(UUID epoch, long seq, long waitMs, long knownProxies) throws InterruptedException {
    long deadline =
        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.min(waitMs, WAIT_MAX_MS));
    while (true) {
      var wake = nextWake.get();
      var page = database.transaction(tx -> look(tx, epoch, seq));
      long leftMs = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
      boolean recounted =
          knownProxies > 0 && page.proxies() != null && page.proxies() != knownProxies;
      if (page.reset() || !page.changes().isEmpty() || recounted || leftMs <= 0) {
        return page;
      }
      if (closed) {
        throw Refusal.unavailable("the service is stopping");
      }
      var _ = wake.await(leftMs, TimeUnit.MILLISECONDS);
    }
  }

  /** Responds to all waiting polls, so that they do not delay a shutdown. */
  @Override
  public void close() {
    closed = true;
    wake();
  }

  /**
   * Deletes old rows that every live follower has read, and dead proxies; returns the number of the
   * former.
   */
  public int prune() {
    record("edge/prune_proxies");
    return database.transaction(tx -> tx.change("edge/prune_changes", (double) KEPT.toSeconds()));
  }

  private Page look(Tx tx, UUID epoch, long seq) throws SQLException {
    var primary = database.primary();
    boolean complete = primary.unwritable() == null;
    var ages = primary.ages().json();
    var mail = MailHealth.read(tx).counts();
    long purgeAge = tx.number("purges/age");
    var backups = backupGauges.read(tx);
    var now = tx.one("edge/feed_position", Position.class).orElseThrow();
    var current = sqsPairs.feedEpoch(now.epoch());
    boolean reset = !current.equals(epoch) || seq > now.lastSeq() || seq < now.firstSeq() - 1;
    List<ObjectNode> changes =
        reset || seq == now.lastSeq()
            ? List.of()
            : tx.list("edge/changes_after", ObjectNode.class, seq, PAGE_ROWS_MAX);
    long last = changes.isEmpty() ? seq : changes.getLast().get("seq").longValue();
    long next = reset ? now.lastSeq() : last;
    var proxies = complete ? now.proxies() : null;
    return new Page(
        current, next, reset, changes, complete, proxies, ages, mail, purgeAge, backups);
  }
}
