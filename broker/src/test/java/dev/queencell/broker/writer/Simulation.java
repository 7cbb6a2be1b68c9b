package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.EngineSetup;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.VirtualClock;
import dev.queencell.broker.host.CpuGauge;
import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.share.HeapPlan;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.journal.Commit;
import dev.queencell.broker.storage.journal.CommitWatch;
import dev.queencell.broker.storage.journal.FaultyStorage;
import dev.queencell.broker.storage.journal.FaultyStorage.Fault;
import dev.queencell.broker.storage.journal.MemoryStorage;
import dev.queencell.broker.writer.calls.Seeks;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.testsupport.TestSize;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * Runs the real engine deterministically on the caller's thread, with in-memory storage and a clock
 * that the test moves. All randomness comes from a seed, so a run repeats exactly. The {@link
 * Invariants} are checked after every pass of the writer, and an exception in the writer fails the
 * test.
 *
 * <p>A request is processed before its call returns, so blocking calls work as in a broker. After
 * {@link #hold}, requests accumulate and the test takes each {@link #step} itself. Reads on a
 * request's thread (lists of dead letters, a seek to an instant, browsing) need PostgreSQL, and are
 * not simulated. Thread-safe.
 */
public final class Simulation implements AutoCloseable {
  /** A long wait has thousands of alarms. After its first ones, the gate checks a sample. */
  private static final int ALARMS_PER_CHECK = TestSize.of(31, 1);

  /** Never connected to. */
  private static final Database NO_DATABASE =
      new Database(new DatabaseAddress("jdbc:postgresql://127.0.0.1:0/none", "", ""));

  /** More steps without an end are a loop. */
  private static final int SETTLE_STEPS_MAX = 100_000;

  private static final int FILL_PARTITIONS_MAX = 2_000;

  /** Sizes at which a few partitions reach every bound of paging. */
  public static final PagingSizes SMALL_SIZES = new PagingSizes(0, 0, false, 1, 1, 2, 4, 2, 300);

  /** Sizes at which a backlog stays in memory, so that one queue can fill it. */
  public static final PagingSizes LARGE_SIZES =
      new PagingSizes(64, 1_000, true, 1_000, 1_000_000, 1_000, 256, 256, 1_000_000);

  /** Receives the simulated broker's internal events, which clients can't observe. */
  public interface Listener {
    /** A term has loaded, and has responded to the requests whose commit was in doubt. */
    default void termBegan() {}

    /** A tenant has been loaded. */
    default void tenantLoaded() {}

    /** The broker is dead: none of its open requests will get a response. */
    default void killed() {}

    /** A commit has become durable, so long after it was decided. */
    default void committed(Duration sinceDecision) {}
  }

  public final MemoryStorage storage;

  private final SimulatedHost host;
  private final VirtualClock clock;
  private final FaultyStorage faults;
  private final UnaryOperator<EngineSetup> settings;
  private final long tailCacheBytes;
  private final long dedupBytes;
  private HeapPlan heap = HeapPlan.ofThisProcess();
  private Listener listener = new Listener() {};
  private PlantedFault planted = PlantedFault.NONE;
  private volatile SteppedOwner broker;

  /** Null between two terms. */
  private Term term;

  /** How far the broker's wall clock is ahead of the database's. */
  private long skewNanos;

  /** The last commit that a pass has left to the journal's thread, and when. */
  private Commit handedOver;

  private long handedOverNanos;
  private long databaseBackNanos;
  private boolean held;
  private boolean readsHeld;
  private boolean seeks;
  private boolean readsComeFirst;
  private boolean stepping;
  private boolean checksPasses = true;

  public Simulation(
      long seed, long tailCacheBytes, long dedupBytes, UnaryOperator<EngineSetup> settings) {
    this.tailCacheBytes = tailCacheBytes;
    this.dedupBytes = dedupBytes;
    this.settings = settings;
    host = new SimulatedHost(seed, this::commandArrived);
    clock = host.clock();
    storage = new MemoryStorage(() -> clock.wallMicros() - skewNanos / 1_000);
    faults =
        new FaultyStorage(
            storage,
            new CommitWatch() {
              @Override
              public void beforeSend(Commit commit) {
                planted.beforeCommit(term.parts);
              }

              @Override
              public void afterCommit(Commit commit) {
                boolean wasHandedOver = commit.equals(handedOver);
                listener.committed(
                    Duration.ofNanos(wasHandedOver ? clock.nanoTime() - handedOverNanos : 0));
              }
            });
    startBroker();
    settle();
  }

  /** The engine of the broker that runs now; another one after a restart or a kill. */
  public OwnerEngine engine() {
    return broker.engine;
  }

  public VirtualClock clock() {
    return clock;
  }

  public synchronized void listen(Listener other) {
    listener = other;
  }

  /** Restarts the broker so that it pages out every partition as soon as it can. */
  public synchronized void restartPagingOutAtOnce(boolean atOnce) {
    restartWith(atOnce ? PagingSizes.AT_ONCE : PagingSizes.USUAL);
  }

  public synchronized void restartWith(PagingSizes sizes) {
    host.pagingSizes = sizes;
    restart();
  }

  /** Leaves out the check after each pass, which is too slow for thousands of partitions. */
  synchronized void skipInvariants() {
    checksPasses = false;
  }

  public synchronized long pagedOutPartitions() {
    return term.parts.directory.pagedOutCount();
  }

  /** Seeks to a broker time, for which a broker reads PostgreSQL on the request's thread. */
  public int seek(CursorKey key, long sinceMicros) {
    seeks = true;
    try {
      return new Seeks(engine().calls())
          .seek(
              key,
              sinceMicros,
              Integer.MAX_VALUE,
              ids -> {
                try {
                  return storage.segments().firstOffsetsSince(ids, sinceMicros);
                } catch (SQLException e) {
                  throw new AssertionError(e);
                }
              });
    } finally {
      seeks = false;
    }
  }

  /** Sets how the writer finds out whether the cell is full; without this it never is. */
  public synchronized void gaugeCpu(CpuGauge gauge) {
    host.cpu = gauge;
  }

  /** Restarts the broker with a heap whose ledger has so many bytes. */
  public synchronized void restartWithLedger(long bytes) {
    heap = new HeapPlan(0);
    while (heap.ledgerBytes() < bytes) {
      heap = new HeapPlan(heap.heapBytes() + bytes - heap.ledgerBytes());
    }
    restart();
  }

  /**
   * Restarts the broker with a journal's thread. Writing a commit is then a step of its own, and
   * the writer may decide the next commit before that step.
   */
  public synchronized void restartWithOverlappingCommits() {
    host.overlapsCommits = true;
    restart();
  }

  /** Restarts the broker with or without {@code Host.unloadsAtOnce}. */
  public synchronized void restartUnloadingAtOnce(boolean atOnce) {
    host.unloadsAtOnce = atOnce;
    restart();
  }

  /** Empties the cache of segments, as the traffic of other tenants would. */
  public synchronized void evictSegments() {
    term.parts.cache.drop(Set.copyOf(term.queues.all()));
    term.queues
        .all()
        .forEach(
            queue -> queue.partitions.values().forEach(one -> one.uncacheBelow(Long.MAX_VALUE)));
  }

  /** Gives a queue partitions until the ledger refuses one; returns their number. */
  public synchronized int fillLedger(UUID tenant, String queue) {
    for (int made = 0; ; made++) {
      var item = new PushItem(queue, Integer.toString(made, 36), null, null, Slice.utf8("m"));
      if (engine().push(tenant, List.of(item)).getFirst().failure() != null) {
        return made;
      }
      assertTrue(made < FILL_PARTITIONS_MAX, "the ledger refuses a partition");
    }
  }

  public synchronized void plant(PlantedFault fault) {
    planted = fault;
  }

  /** Has the next commit fail; null: none. */
  public synchronized void failNextCommit(Fault fault) {
    faults.failNextCommit(fault);
  }

  /** Lets requests gather until {@link #step} or {@link #release}. No call may block meanwhile. */
  public synchronized void hold() {
    held = true;
  }

  /** Processes the accumulated requests, and each later request at once. */
  public synchronized void release() {
    held = false;
    settle();
  }

  /** Runs all started reads before each pass, so that chance decides no race between two reads. */
  public synchronized void runReadsFirst() {
    readsComeFirst = true;
  }

  /** Keeps cold reads from running, as a slow database would, or lets them run again. */
  public synchronized void holdReads(boolean holds) {
    readsHeld = holds;
    commandArrived();
  }

  /** After {@link #hold}: runs all cold reads that can run before the writer's next pass. */
  public synchronized void runReads() {
    while (!host.reads.isEmpty()) {
      host.reads.remove().run();
    }
  }

  private synchronized void commandArrived() {
    if (!held && !stepping) {
      settle();
      // A seek's backfill may pause, and its caller blocks, so nobody else can move the clock.
      while (seeks && !term.parts.waiting.all().isEmpty()) {
        clock.advance(idleNanos());
        settle();
      }
    }
  }

  /** How long the writer has nothing to do, unless a command arrives; between two steps. */
  private long idleNanos() {
    var parts = term.parts;
    boolean hasWork =
        parts.checkpoints.rollsForward()
            || parts.waiting.nextRepeated(tenant -> !parts.residency.isAwaited(tenant)) != null
            || !parts.inbox.isEmpty()
            || parts.stage.isWritten();
    return hasWork ? 0 : term.writer.untilWakeupNanos();
  }

  /** Steps until a term serves and has nothing to do; waits for the database if that is away. */
  private void settle() {
    for (int steps = 0; step() || term == null; steps++) {
      assertTrue(steps < SETTLE_STEPS_MAX, "the writer comes to rest");
      if (term == null) {
        clock.advance(Math.max(0, databaseBackNanos - clock.nanoTime()));
      }
    }
  }

  /**
   * Does one thing: loads a term, or runs a cold read, a commit or a pass. False when nothing can
   * be done.
   */
  public synchronized boolean step() {
    stepping = true;
    try {
      if (term == null) {
        return beginTerm();
      }
      boolean writerHasWork = idleNanos() == 0;
      if (!host.commits.isEmpty() && (!writerHasWork || host.random.nextInt(3) == 0)) {
        host.commits.remove().run();
      } else if (!readsHeld
          && !host.reads.isEmpty()
          && (!writerHasWork || readsComeFirst || host.random.nextBoolean())) {
        host.reads.remove().run();
        assertFalse(term.isOver(), "a cold read has failed; the log has the cause");
      } else if (writerHasWork) {
        stepWriter();
      } else {
        if (host.reads.isEmpty()) {
          Invariants.checkAtRest(term.parts);
        }
        return false;
      }
      return true;
    } finally {
      stepping = false;
    }
  }

  private boolean beginTerm() {
    if (clock.nanoTime() - databaseBackNanos < 0) {
      broker.missDatabase();
      return false;
    }
    try {
      term = broker.begin(storage.takeOver(), faults);
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
    for (var ring : Ring.values()) {
      term.parts.slots.moveOn(ring, ring.firstSlot);
    }
    listener.termBegan();
    return true;
  }

  /** After {@link #hold}: runs a pass of the writer, whatever else could run first. */
  synchronized void stepWriter() {
    try {
      try {
        var absent = Set.copyOf(term.tenants.summariesById().keySet());
        if (term.writer.step(false)) {
          if (checksPasses) {
            Invariants.checkReadyLists(term.parts);
          }
          var pending = term.parts.stage.pending();
          if (pending != null) {
            handedOver = pending.rows();
            handedOverNanos = clock.nanoTime();
          } else if (checksPasses && !term.parts.residency.isBuilding()) {
            Invariants.check(term, storage);
          }
          absent.stream().filter(this::isResident).sorted().forEach(this::loaded);
          planted.afterPass(term);
        } else {
          endTerm(null);
        }
      } catch (SQLException e) {
        endTerm(e);
      } catch (FaultyStorage.Killed _) {
        die();
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private void loaded(UUID tenant) {
    planted.afterLoad(term, tenant);
    listener.tenantLoaded();
  }

  /** Whether a term serves, and has a tenant's queues in memory. */
  public synchronized boolean isResident(UUID tenant) {
    return term != null
        && !term.tenants.isUnloaded(tenant)
        && !term.parts.directory.poppedOf(tenant).isEmpty();
  }

  /** Unloads a tenant between two passes, however recent its last request, unless it is in use. */
  public synchronized void unload(UUID tenant) {
    if (term != null && WriterMemory.unload(term.parts, tenant)) {
      // A pass commits the summary.
      term.later(() -> {});
    }
  }

  /** Has the writer unload a tenant as a move does, also in the middle of its leases. */
  public synchronized void reload(UUID tenant) {
    if (term != null) {
      var _ =
          term.ask(
              null,
              writer -> {
                writer.removals.shut(tenant, false);
                boolean unloaded = writer.removals.unload(tenant);
                writer.tenants.open(tenant);
                return unloaded;
              });
    }
  }

  private void endTerm(SQLException failure) throws InterruptedException {
    broker.end(failure);
    term = null;
    databaseBackNanos = clock.nanoTime();
  }

  private void die() {
    listener.killed();
    host.reads.clear();
    startBroker();
  }

  private void startBroker() {
    var config = new EngineSetup(NO_DATABASE, "http://127.0.0.1:1", tailCacheBytes, dedupBytes);
    // Reads take no time, so that no tenant's reads are paced by a timer's thread.
    var shares = new Shares(heap, Shares.RESPONSE_BYTES, () -> 0);
    broker = new SteppedOwner(settings.apply(config.with(host).with(shares)).config());
    term = null;
    databaseBackNanos = clock.nanoTime();
  }

  /** Has the writer make its last commit, which may be the one that fails. */
  private void stopWriter() {
    if (term != null) {
      stepping = true;
      try {
        term.writer.stop();
        stepWriter();
      } finally {
        stepping = false;
      }
    }
  }

  /** Stops the broker in order, and starts another. */
  public synchronized void restart() {
    close();
    startBroker();
    commandArrived();
  }

  /** Kills the broker between two passes, and starts another. */
  public synchronized void kill() {
    var dead = broker;
    // Runs the writer into the kill, which frees its native memory.
    listener.killed();
    faults.failNextCommit(Fault.KILLED_BEFORE_COMMIT);
    stopWriter();
    faults.failNextCommit(null);
    if (broker == dead) {
      startBroker();
    }
    commandArrived();
  }

  /** The database ends the term's sessions, unless the term is over, and stays away for a time. */
  public synchronized void loseDatabase(Duration away) {
    faults.failNextCommit(Fault.LOST_BEFORE_COMMIT);
    stopWriter();
    faults.failNextCommit(null);
    databaseBackNanos = clock.nanoTime() + away.toNanos();
    commandArrived();
  }

  /**
   * Lets time pass. Each alarm of the writer rings at its instant, and retention runs at the end.
   */
  public synchronized void pass(Duration time) {
    release();
    long end = clock.nanoTime() + time.toNanos();
    boolean checks = checksPasses;
    for (int alarm = 0; end - clock.nanoTime() > 0; alarm++) {
      checksPasses = checks && (alarm < ALARMS_PER_CHECK || alarm % ALARMS_PER_CHECK == 0);
      clock.advance(Math.min(end - clock.nanoTime(), idleNanos()));
      settle();
    }
    checksPasses = checks;
    SimulatedRetention.run(term, storage);
  }

  /** Lets some seconds and one millisecond pass, so that a timeout of that length has expired. */
  public void passBeyond(long seconds) {
    pass(Duration.ofSeconds(seconds).plusMillis(1));
  }

  /** Sets the wall clock of the broker, and perhaps that of the database, forward or back. */
  public synchronized void jumpWallClock(Duration by, boolean ofDatabaseToo) {
    clock.jumpWall(by.toNanos());
    skewNanos += ofDatabaseToo ? 0 : by.toNanos();
  }

  /** Kills the broker with its machine, which starts again after a time with both clocks moved. */
  public synchronized void reboot(Duration down, Duration clockError) {
    hold();
    kill();
    clock.advance(down.toNanos());
    clock.reboot();
    jumpWallClock(clockError, true);
    release();
  }

  @Override
  public synchronized void close() {
    stopWriter();
    broker.exit();
  }
}
