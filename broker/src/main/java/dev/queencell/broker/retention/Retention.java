package dev.queencell.broker.retention;

import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.OwnershipLostException;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.broker.writer.RetentionConfig;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.calls.RetentionCalls;
import dev.queencell.platform.Interrupts;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Background thread that deletes expired data, so that the broker's single writer thread does not
 * have to. It reads the oldest segments (stored batches of messages) for the writer to decide what
 * has expired, deletes those segments, truncates child tables without live rows, and deletes the
 * rows of deleted partitions. It uses one fenced session, on which a broker that has lost the
 * database deletes nothing. It deletes in bounded steps, so as not to delay requests.
 *
 * <p>It deletes only segments that a commit has made unreachable: those below a partition's
 * committed first offset, and those of deleted partitions. So a crash leaves at worst dead rows,
 * which are found again.
 */
public final class Retention implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(Retention.class);

  /**
   * The most partitions that are checked together. A full cell has time for about three rounds a
   * second, and may write to over a thousand partitions meanwhile.
   */
  private static final int PARTITIONS_MAX = 1_000;

  /** The most segments that the writer checks in one call, unless the batch size is larger. */
  private static final int ROUND_HEADS_MAX = 10_000;

  /** More than a partition gains during a round, if every commit writes to it. */
  private static final int HEADS_MIN = ROUND_HEADS_MAX / PARTITIONS_MAX;

  private static final long CLEANUP_INTERVAL_NANOS = 60_000_000_000L;

  /** One kind of clean-up runs for this long before retention turns to the next. */
  private static final long RECLAIM_NANOS = 1_000_000_000L;

  /** The same for expiry, which finds the work of the others. */
  private static final long EXPIRY_NANOS = 5 * RECLAIM_NANOS;

  /** The wait for the next page of partitions that are paged out and due. */
  private static final long NEXT_PAGE_MS = 250;

  private static final long JOIN_MS = 3_000;

  /** Losing the last deletions in a crash costs nothing; waiting for the disk would. */
  static final String SESSION_SETTINGS =
      "SET enable_hashjoin = off; SET enable_mergejoin = off; SET enable_seqscan = off;"
          + " SET jit = off; SET statement_timeout = '30s'; SET lock_timeout = '50ms';"
          + " SET synchronous_commit = off";

  private final Term term;
  private final RetentionConfig config;
  private final RetentionCalls writer;
  private final Slots slots;
  private final Reclaimer reclaimer;
  private final OldHashes oldHashes = new OldHashes();
  private final Disk disk;
  private final Compaction compaction;
  private final DeletedTenants deletedTenants;
  private final HistoryPruner pruner;
  private final Thread thread = Thread.ofPlatform().name("retention").unstarted(this);

  /**
   * Replaced only by retention's thread. Another thread aborts the session to end its statement.
   */
  private volatile Connection connection;

  /**
   * How many segments the next round reads: twice as many as the last one has expired. A round
   * waits for three commits, so under load small rounds would fall behind the writer.
   */
  private int roundHeads;

  private long nextCleanupNanos;
  private long nextSlowTurnNanos;

  /** Expiry's last turn has ended with partitions still due. */
  private boolean isExpiryBehind;

  /** Some traces may have outlived their retention. */
  private boolean tracesDue;

  /** The reclaimer's last run has left nothing. */
  private boolean isReclaimed;

  private Retention(Term term, EngineConfig engine) {
    this.term = term;
    this.nextCleanupNanos = term.clock.nanoTime();
    this.nextSlowTurnNanos = nextCleanupNanos;
    this.config = engine.retention();
    this.roundHeads = config.batchSize();
    this.slots = new Slots(term, config.batchSize());
    this.writer = new RetentionCalls(term);
    this.reclaimer = new Reclaimer(config.batchSize(), writer::removeEntries);
    this.pruner = new HistoryPruner(term, engine.database());
    this.disk = engine.database().disk();
    this.compaction = new Compaction(term, disk, config.batchSize());
    this.deletedTenants = new DeletedTenants(term, disk, config.batchSize());
  }

  /** Opens the session of a term that is being loaded, and gives the writer its table slots. */
  public static Retention open(Term term, EngineConfig engine) throws SQLException {
    var retention = new Retention(term, engine);
    retention.connection = enter(term);
    try {
      retention.slots.load(retention.connection);
      return retention;
    } catch (SQLException | RuntimeException e) {
      retention.close();
      throw e;
    }
  }

  static Connection enter(Term term) throws SQLException {
    return Database.withSettings(term.openFenced("retention"), SESSION_SETTINGS);
  }

  public void start() {
    thread.start();
  }

  @Override
  public void run() {
    try {
      long waitMs = config.intervalMs();
      while (!term.awaitEnd(waitMs)) {
        // A stage that fails for lack of disk must not keep the others from freeing some.
        boolean done = attempt(this::cycle);
        done &= attempt(this::tendSlots);
        done &= attempt(this::reclaim);
        done &= attempt(this::compact);
        done &= attempt(this::sweepDeletedTenants);
        boolean more =
            writer.hasOrphanedRows()
                || isExpiryBehind
                || tracesDue
                || slots.isUnderWay()
                || compaction.isUnderWay()
                || deletedTenants.isUnderWay();
        waitMs = done && more ? 0 : config.intervalMs();
        waitMs = writer.takeMoreFollow() ? Math.min(waitMs, NEXT_PAGE_MS) : waitMs;
      }
    } catch (OwnershipLostException | InterruptedException e) {
      // The next term has a retention of its own.
    }
  }

  private interface Stage {
    void run(Connection session) throws SQLException, InterruptedException;
  }

  /** False when the stage has failed, or the term is over. */
  private boolean attempt(Stage stage) throws InterruptedException {
    if (term.isOver()) {
      return false;
    }
    try {
      if (connection.isClosed()) {
        connection = enter(term);
      }
      stage.run(connection);
      return true;
    } catch (OwnershipLostException e) {
      throw e;
    } catch (SQLException | RuntimeException e) {
      if (e instanceof SQLException failure) {
        disk.notice(failure);
      }
      if (!term.isOver()) {
        LOG.warn("retention is stalled: {}", e.getMessage());
        LOG.debug("cause", e);
      }
      return false;
    }
  }

  private void cycle(Connection session) throws SQLException, InterruptedException {
    var store = new RetentionStore(session);
    isExpiryBehind = expireForATurn(store);
    // In every cycle, since a tenant that was loaded for this may be unloaded within seconds.
    inSteps(() -> cleanUp(store));
    if (term.clock.nanoTime() - nextCleanupNanos >= 0) {
      boolean more = inSteps(() -> store.tidy(config.batchSize()));
      more |=
          inSteps(
              () -> oldHashes.step(session, term.nowMicros(), term.timeline(), config.batchSize()));
      nextCleanupNanos = term.clock.nanoTime() + (more ? 0 : CLEANUP_INTERVAL_NANOS);
      store.expireDeletedNames(config.batchSize());
      tracesDue = config.traceDays() > 0 && term.totals(null).traceBytes() > 0;
    }
    if (tracesDue) {
      var traces = new TraceRemoval(term, session);
      tracesDue = inSteps(() -> traces.expire(config.traceDays()));
    }
    pruner.tick();
  }

  private void tendSlots(Connection session) throws SQLException, InterruptedException {
    slots.tend(session);
    if (slots.isUnderWay()) {
      inSteps(() -> slots.step(session));
    }
  }

  private void reclaim(Connection session) throws SQLException, InterruptedException {
    if (reclaimer.groups.hasSlowWalks() && term.clock.nanoTime() - nextSlowTurnNanos >= 0) {
      nextSlowTurnNanos = term.clock.nanoTime() + config.intervalMs() * 1_000_000L;
      // Further groups of the queue may have been deleted since the walk began.
      writer.orphanedRowsRemain();
      reclaimer.groups.takeSlowTurn(session);
    }
    if (writer.takeOrphanedRows()) {
      isReclaimed = false;
      try {
        deletedTenants.read(session);
        isReclaimed = !inSteps(() -> reclaimer.step(session));
      } catch (SQLException e) {
        deletedTenants.failed(session, "the rows of deleted queues", e);
        throw e;
      } finally {
        // The flag is only ever set here, since the writer may have set it again meanwhile.
        if (isReclaimed) {
          deletedTenants.reclaimed();
        } else {
          writer.orphanedRowsRemain();
        }
      }
    }
  }

  private void compact(Connection session) throws SQLException, InterruptedException {
    if (compaction.isDue() || compaction.isUnderWay()) {
      inSteps(() -> compaction.step(session, isReclaimed));
    }
  }

  private void sweepDeletedTenants(Connection session) throws SQLException, InterruptedException {
    if (deletedTenants.arePending()) {
      deletedTenants.measure(session);
      inSteps(() -> deletedTenants.step(session));
    }
  }

  /**
   * Expires what is due by now, so that steady expiry still waits for its interval. Returns true
   * when the turn ends first: a long backlog must not keep the slots from turning.
   */
  private boolean expireForATurn(RetentionStore store) throws SQLException, InterruptedException {
    long beginMicros = term.nowMicros();
    long beginNanos = term.clock.nanoTime();
    while (!term.isOver() && writer.isDueBy(beginMicros) && expire(store)) {
      if (term.clock.nanoTime() - beginNanos >= EXPIRY_NANOS) {
        return true;
      }
    }
    return false;
  }

  /** Deletes the expired segments of some partitions; false when there were none. */
  private boolean expire(RetentionStore store) throws SQLException, InterruptedException {
    var due = writer.takeDue(PARTITIONS_MAX);
    if (due.isEmpty()) {
      return false;
    }
    try {
      int headsMax = Math.max(HEADS_MIN, roundHeads / due.size());
      long beginNanos = term.clock.nanoTime();
      var heads = store.heads(due, headsMax);
      long readNanos = term.clock.nanoTime() - beginNanos;
      var expired = writer.expire(heads);
      roundHeads = Math.max(config.batchSize(), Math.min(2 * expired.segments(), ROUND_HEADS_MAX));
      pause(readNanos + expired.writerNanos());
      var starts = expired.dead();
      boolean more = !starts.isEmpty();
      while (more) {
        more = inSteps(() -> store.sweep(starts, config.batchSize()) == config.batchSize());
      }
      writer.swept();
      return true;
    } catch (SQLException e) {
      writer.putBack();
      throw e;
    }
  }

  /** Removes some unused partitions; false when these were the last. */
  private boolean cleanUp(RetentionStore store) throws SQLException {
    var unused = writer.takeUnused(config.batchSize());
    if (unused.length > 0) {
      try {
        int removed = writer.removeUnused(store.stillNeeded(unused));
        LOG.info("removed {} partitions that were empty and unused", removed);
      } catch (SQLException e) {
        writer.putBack();
        throw e;
      }
    }
    return unused.length == config.batchSize();
  }

  /**
   * Pauses for as long as a step took, so that requests come first; false when the term is over. A
   * pause lasts a second at most, even after a jump of the clock.
   */
  private boolean pause(long tookNanos) throws InterruptedException {
    return !term.awaitEnd(Math.min(tookNanos, RECLAIM_NANOS) / 1_000_000);
  }

  /** Runs steps of a clean-up, and pauses after each; false when nothing is left. */
  private boolean inSteps(Step step) throws SQLException, InterruptedException {
    var clock = term.clock;
    long begin = clock.nanoTime();
    for (long start = begin; start - begin < RECLAIM_NANOS; start = clock.nanoTime()) {
      disk.limitWal();
      if (!step.take() || !pause(clock.nanoTime() - start)) {
        return false;
      }
    }
    return true;
  }

  private interface Step {
    /** False when nothing was left to do. */
    boolean take() throws SQLException;
  }

  /** Aborts the running statement, and waits for the thread. The term is over, or never began. */
  public void close() {
    Database.abort(connection);
    Interrupts.await(() -> thread.isAlive() && thread.join(Duration.ofMillis(JOIN_MS)));
    disk.deletionAgeSeconds.set(0);
  }
}
