package dev.queencell.broker.spool;

import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.PushOutcome.Status;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.process.BudgetUse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Routes each push to the queue engine or to the spool, a buffer on local disk. Pushes are spooled
 * while the database is unavailable or an operator has paused pushes. Otherwise, with an empty
 * spool, they go straight to the engine.
 *
 * <p>To keep the order, a push to a partition that still has spooled messages waits briefly for
 * their replay, and is otherwise spooled behind them.
 *
 * <p>A commit with an unknown outcome must not duplicate a message. So such an item is spooled only
 * if it has a client-supplied transaction id, by which the replay detects a stored copy within the
 * queue's deduplication window. Without one it is reported as failed, and its producer decides
 * whether to send it again.
 *
 * <p>A standby broker spools nothing, since its requests are forwarded to the database's owner. Its
 * earlier records are replayed to the owner, and a push to one of their partitions waits briefly
 * for them. Thread-safe.
 */
public final class Pushes implements AutoCloseable {
  private static final long REPLAY_WAIT_MS = 2_000;
  private static final long CAP_CHECK_NANOS_MAX = 1_000_000_000;
  private static final long CLOSE_MS = 3_000;

  private static final PushOutcome.Failure SPOOL_REFUSES =
      new PushOutcome.Failure(
          PushOutcome.Cause.REFUSED, "spool_full", "the spool is full or can't be written");

  private static final PushOutcome.Failure TOO_MANY_NAMES =
      new PushOutcome.Failure(
          PushOutcome.Cause.REFUSED,
          "spool_full",
          "the spool holds messages for as many queues or partitions as the plan allows");
  private static final Executor OWN_THREAD =
      task -> Thread.ofVirtual().name("spooling").start(task);

  private final Engine engine;
  private final Spool spool;
  private final BooleanSupplier paused;
  private final Replay replay;
  private final Thread replayThread;
  private final SpooledDestinations destinations;
  private final IdMint mint = new IdMint();
  private volatile boolean stopping;

  /**
   * The outcome of each item of a push.
   *
   * @param pauseRefused whether the spool refused some items while pushes are paused, so that they
   *     could be stored nowhere
   */
  public record Result(List<PushOutcome> outcomes, boolean pauseRefused) {}

  /**
   * Starts the replay of the spool.
   *
   * @param spool null for none: pushes are then refused while the database is unavailable
   * @param paused whether an operator has paused pushes, which then go to the spool and stay there
   * @param owner the client for the broker that owns the database, when this one does not
   */
  public Pushes(
      Engine engine, Spool spool, BooleanSupplier paused, OwnerClient owner, long retryMs) {
    this.engine = engine;
    this.spool = spool;
    this.paused = paused;
    destinations =
        new SpooledDestinations(
            spool == null ? new AtomicLong() : engine.shares().spooledNameBytes);
    if (spool == null) {
      replay = null;
      replayThread = null;
    } else {
      replay = new Replay(spool, new EngineOrOwner(engine, owner, paused), retryMs);
      replayThread = Thread.ofPlatform().name("spool-replay").start(replay);
    }
  }

  /**
   * Starts a push. While the spool is not in use, the engine gets the push at once; otherwise a
   * thread of its own may wait for the spool's replay. Does not block.
   */
  public CompletableFuture<Result> start(UUID tenant, List<PushItem> items, QueueCaps caps) {
    var result = new CompletableFuture<Result>();
    if (spool != null
        && !stopping
        && (paused.getAsBoolean() || spool.mayHold(tenant) || engine.role() != Engine.Role.OWNER)) {
      return result.completeAsync(() -> push(tenant, items, caps), OWN_THREAD);
    }
    destinations.clear();
    try {
      var _ =
          engine
              .startPush(tenant, items, caps)
              .whenComplete(
                  (outcomes, refusal) -> complete(result, tenant, items, caps, outcomes, refusal));
    } catch (EngineUnavailableException e) {
      complete(result, tenant, items, caps, null, e);
    }
    return result;
  }

  /**
   * Stores or spools items; one outcome per item.
   *
   * @throws EngineUnavailableException when the items can be neither stored nor spooled
   */
  private Result push(UUID tenant, List<PushItem> items, QueueCaps caps) {
    if (stopping) {
      return direct(engine.push(tenant, items, caps));
    }
    if (engine.role() == Engine.Role.STANDBY) {
      awaitSpooledPredecessors(tenant, items);
      return direct(engine.push(tenant, items, caps));
    }
    if (engine.disk().refuses(tenant)) {
      throw EngineUnavailableException.diskFull();
    }
    engine.requireStorage(tenant, caps);
    if (paused.getAsBoolean()) {
      checkCaps(tenant, items, caps);
      var outcomes = spoolAll(tenant, items, caps);
      return new Result(outcomes, anyFailed(outcomes));
    }
    return direct(pushSome(tenant, items, caps, awaitSpooledPredecessors(tenant, items)));
  }

  /** Applies the caps to a push that an operator's pause sends to the spool. */
  private void checkCaps(UUID tenant, List<PushItem> items, QueueCaps caps) {
    var all =
        caps.isUnlimited()
            ? List.<Destination>of()
            : destinations.with(tenant, Destination.of(items));
    try {
      if (!all.isEmpty()) {
        EngineResults.await(
            engine.startCapCheck(tenant, all, caps),
            CAP_CHECK_NANOS_MAX,
            () -> new EngineUnavailableException("the database does not respond", null));
      }
    } catch (EngineUnavailableException e) {
      // Without the database, only the spooled names can be counted.
    }
  }

  /** Waits briefly for the replay; true when no spooled message has to precede these items. */
  public boolean awaitReplay(UUID tenant, List<PushItem> items) {
    return spool == null
        || (!paused.getAsBoolean() && awaitSpooledPredecessors(tenant, items).isEmpty());
  }

  /**
   * Completes a push with the engine's result. Items that the database did not store are spooled
   * first, on a separate thread. Does not block.
   *
   * @param refusal why the engine stored nothing; null when there are outcomes
   */
  private void complete(
      CompletableFuture<Result> result,
      UUID tenant,
      List<PushItem> items,
      QueueCaps caps,
      List<PushOutcome> outcomes,
      Throwable refusal) {
    if (spool != null && (refusal != null || anyFailed(outcomes))) {
      var _ =
          result.completeAsync(
              () -> direct(settled(tenant, items, caps, outcomes, refusal)), OWN_THREAD);
    } else if (refusal == null) {
      result.complete(direct(outcomes));
    } else {
      result.completeExceptionally(refusal);
    }
  }

  private static boolean anyFailed(List<PushOutcome> outcomes) {
    for (var outcome : outcomes) {
      if (outcome.status() == Status.FAILED) {
        return true;
      }
    }
    return false;
  }

  private static Result direct(List<PushOutcome> outcomes) {
    return new Result(outcomes, false);
  }

  /**
   * Waits briefly for the replay; returns the items whose partitions still have spooled messages.
   */
  private BitSet awaitSpooledPredecessors(UUID tenant, List<PushItem> items) {
    long waitMs = engine.role() == Engine.Role.LOADING ? 0 : REPLAY_WAIT_MS;
    return spool.awaitReplayed(tenant, items, waitMs);
  }

  private List<PushOutcome> pushSome(
      UUID tenant, List<PushItem> items, QueueCaps caps, BitSet behind) {
    var direct = new ArrayList<PushItem>();
    var later = new ArrayList<PushItem>();
    for (int i = 0; i < items.size(); i++) {
      (behind.get(i) ? later : direct).add(items.get(i));
    }
    if (later.isEmpty()) {
      return pushDirectly(tenant, items, caps);
    }
    if (direct.isEmpty()) {
      return spoolAll(tenant, items, caps);
    }
    var stored = pushDirectly(tenant, direct, caps).iterator();
    var spooled = spoolAll(tenant, later, caps).iterator();
    var outcomes = new ArrayList<PushOutcome>();
    for (int i = 0; i < items.size(); i++) {
      outcomes.add(behind.get(i) ? spooled.next() : stored.next());
    }
    return outcomes;
  }

  private List<PushOutcome> pushDirectly(UUID tenant, List<PushItem> items, QueueCaps caps) {
    try {
      return settled(tenant, items, caps, engine.push(tenant, items, caps), null);
    } catch (EngineUnavailableException e) {
      return settled(tenant, items, caps, null, e);
    }
  }

  /**
   * Spools what the database did not store, and returns the final outcomes.
   *
   * @param refusal why the engine stored nothing; null when there are outcomes
   */
  private List<PushOutcome> settled(
      UUID tenant,
      List<PushItem> items,
      QueueCaps caps,
      List<PushOutcome> outcomes,
      Throwable refusal) {
    if (refusal == null) {
      return spoolFailed(tenant, items, caps, outcomes);
    }
    var cause = refusal instanceof CompletionException ? refusal.getCause() : refusal;
    if (!(cause instanceof EngineUnavailableException e)) {
      throw new CompletionException(cause);
    }
    boolean elsewhere =
        e.isForMove() || e.ownerUrl() != null || engine.role() == Engine.Role.STANDBY;
    if (stopping || elsewhere || e.isForDisk() || e.isForLoad()) {
      throw e;
    }
    var reason = e.inDoubt() ? PushOutcome.IN_DOUBT : PushOutcome.NOT_COMMITTED;
    return spoolFailed(tenant, items, caps, PushOutcome.allFailed(items, reason));
  }

  /** Spools the items that were not committed, and those in doubt that deduplication covers. */
  private List<PushOutcome> spoolFailed(
      UUID tenant, List<PushItem> items, QueueCaps caps, List<PushOutcome> outcomes) {
    var again = new ArrayList<Integer>();
    for (int i = 0; i < outcomes.size(); i++) {
      var outcome = outcomes.get(i);
      boolean safe =
          outcome.failedFor(PushOutcome.Cause.NOT_COMMITTED)
              || (outcome.failedFor(PushOutcome.Cause.IN_DOUBT)
                  && items.get(i).transactionId() != null);
      if (safe) {
        again.add(i);
      }
    }
    if (again.isEmpty() || stopping) {
      return outcomes;
    }
    var spooled = spoolAll(tenant, again.stream().map(items::get).toList(), caps);
    var all = outcomes.toArray(PushOutcome[]::new);
    for (int i = 0; i < again.size(); i++) {
      int index = again.get(i);
      // The spool's refusal would wrongly suggest that the item is stored nowhere.
      if (spooled.get(i).status() != Status.FAILED
          || !all[index].failedFor(PushOutcome.Cause.IN_DOUBT)) {
        all[index] = spooled.get(i);
      }
    }
    return Arrays.asList(all);
  }

  private List<PushOutcome> spoolAll(UUID tenant, List<PushItem> items, QueueCaps caps) {
    if (caps.isEnforced
        && !caps.isUnlimited()
        && !destinations.add(
            tenant, Destination.of(items), caps, () -> engine.knownQueues(tenant))) {
      return PushOutcome.allFailed(items, TOO_MANY_NAMES);
    }
    var named = items.stream().map(this::named).toList();
    if (!spool.append(tenant, named)) {
      return PushOutcome.allFailed(items, SPOOL_REFUSES);
    }
    return named.stream()
        .map(item -> new PushOutcome(Status.BUFFERED, item.id(), item.transactionId()))
        .toList();
  }

  /** The item with a message id and a transaction id, which stay the same in every replay. */
  private PushItem named(PushItem item) {
    // The writer drops a spooled message that has the tag of a retried push.
    if (item.tag() != null && !PushTag.isRepeat(item.tag())) {
      return item.withId(item.tag().agreedId());
    }
    synchronized (mint) {
      return item.withId(mint.next(ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now())));
    }
  }

  /** The contents of the spool; empty without a spool. */
  public Spool.Status status() {
    return spool == null ? new Spool.Status(0, Map.of(), 0, 0, 0, false) : spool.status();
  }

  /** Moves the records under {@code failed/} back into the spool; returns their number. */
  public long requeueFailed() throws IOException {
    return spool == null ? 0 : spool.requeueFailed();
  }

  /** The bytes of the spool's files; no capacity without a spool. */
  public BudgetUse spoolUse() {
    var status = status();
    return new BudgetUse(
        status.bytes() + status.failedBytes(), spool == null ? 0 : spool.config.bytesMax());
  }

  /** The spool's directory; empty without a spool. */
  public Optional<Path> spoolDirectory() {
    return Optional.ofNullable(spool).map(open -> open.config.directory());
  }

  /** Stops spooling: a push that the engine can't store is refused from now on. */
  public void stopSpooling() {
    stopping = true;
  }

  /** Ends the replay; what is left is replayed after the next start. */
  @Override
  public void close() {
    stopping = true;
    if (spool == null) {
      return;
    }
    replay.close();
    spool.stop();
    Interrupts.await(() -> replayThread.join(Duration.ofMillis(CLOSE_MS)));
    spool.close();
  }
}
