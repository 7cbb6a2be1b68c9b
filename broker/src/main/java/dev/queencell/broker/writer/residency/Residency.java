package dev.queencell.broker.writer.residency;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.share.Payer;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.storage.journal.Snapshot;
import dev.queencell.broker.storage.journal.Storage;
import dev.queencell.broker.writer.admin.BacklogSamples;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.inbox.Inbox;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.TenantHooks;
import dev.queencell.broker.writer.tenant.Tenant.State;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.platform.process.BudgetUse;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the queues of unloaded tenants into memory: on demand when their commands wait in the
 * inbox, and in the background when they have something due or no stored totals.
 *
 * <p>{@link #request} makes a tenant wanted, or a wakeup makes it due. After each pass, {@link
 * #startNextLoads} picks those that {@link LoadAdmission} finds room for, and has their rows read
 * on a thread and a database session of its own. {@link #buildLoadedRows} then makes the objects, a
 * step in each pass, and at last resumes the commands. If a load of several tenants fails, each is
 * tried alone. The commands of a tenant that fails alone are refused until its next try.
 *
 * <p>There are two <em>lanes</em>, each with one load at a time. In the shared lane, tenants that
 * arrive meanwhile share the next load, which takes the same few statements for any number of them.
 * <em>Large</em> tenants go one by one through the other, so that no smaller one waits for them.
 * After a load a lane <em>rests</em>: it begins no background load. After a tenant that is not
 * <em>small</em> (256 KiB of heap at most), the shared lane also loads only small ones for a while,
 * so tenants that keep displacing each other take a bounded part of the CPU.
 */
public final class Residency {
  private static final Logger LOG = LoggerFactory.getLogger(Residency.class);

  private static final long SECOND_MICROS = 1_000_000;

  /** A shared load takes no further tenant beyond these bounds. */
  private static final int BATCH_TENANTS_MAX = 64;

  private static final long BATCH_BYTES_MAX = 2L << 20;

  private static final long LARGE_BYTES = 8L << 20; // A tenant with more heap is large.

  /** A tenant is large too if its load reads more rows of uncompleted messages than this. */
  private static final int SHARED_OPEN_ROWS_MAX = 5_000;

  /**
   * The most tenants of a background load: a request may wait for that load, and a tenant without a
   * summary may be of any size. While memory is short, there are two such loads in a second.
   */
  private static final int BACKGROUND_TENANTS_MAX = 4;

  private static final int REST_FACTOR = 2; // A rest, in multiples of the load's duration.

  /** How long a failed tenant is refused, in multiples of its load's duration, and at least. */
  private static final int FAILURE_REST_FACTOR = 20;

  private static final long FAILURE_REST_MICROS_MIN = 10 * SECOND_MICROS;

  /**
   * The longer rest after a background load, and its bound. Most such loads follow a start, when
   * the JIT compiler needs the CPU too, and a broker at its CPU limit holds up every request.
   */
  private static final int BACKGROUND_REST_FACTOR = 8;

  private static final long BACKGROUND_REST_MICROS_MAX = 10 * SECOND_MICROS;

  /** A failed tenant that sends nothing is tried again after this. */
  private static final long FAILURE_WAKE_MICROS = 600 * SECOND_MICROS;

  /** Commands that wait for memory to load their tenant are refused after this time. */
  private static final long CAPACITY_WAIT_MICROS_MAX = 5 * SECOND_MICROS;

  private final WriterClock clock;
  private final OpenCommit commit;
  private final Inbox inbox;
  private final Tenants tenants;
  final LoadAdmission admission;
  private final Function<TenantRows, TenantLoader> newLoader;
  private final TenantUnloader unloader;
  private final BacklogSamples samples; // The backlog charts, which skip unloaded tenants.
  private final TenantHooks hooks; // Keeps an unloaded tenant's HTTP deliveries on time.
  private final Lane sharedLane;
  private final Lane largeLane;

  /** The unloaded tenants whose commands wait, and since when; oldest first. */
  private final Map<UUID, Long> wanted = new LinkedHashMap<>();

  private final Set<UUID> due = new LinkedHashSet<>(); // These await a background load.

  /** The large tenants that are wanted or due; oldest first. */
  private final Set<UUID> large = new LinkedHashSet<>();

  private final Map<UUID, Wakeups.Wakeup<Runnable>> wakes = new HashMap<>();

  /** The tenants whose load has failed, and which therefore share none with others. */
  private final Set<UUID> loadedAlone = new HashSet<>();

  private final Map<UUID, CompletableFuture<Void>> quickLoads = new HashMap<>(); // See loadIfQuick.

  private boolean mayStartLoad; // Something has changed since loads were last planned.

  /** Runs loads one after another on its own reader, and holds the state of the current one. */
  private static final class Lane {
    final ColdReader reader;

    /** The tenants of the load under way, with the summaries that they had before it. */
    Map<UUID, TenantSummary> batch = Map.of();

    TenantLoader loader; // Null until the rows have been read.

    boolean isBackground; // No request waited for the load when it began.
    long beginMicros;
    long bytesMax; // The read is aborted if its rows would take more heap.
    long restMicrosMin;
    long backgroundAtMicros; // When the rest ends.
    long smallOnlyUntilMicros;

    Lane(ColdReader reader) {
      this.reader = reader;
    }
  }

  private record Read(TenantRows rows, Exception failure) {}

  public Residency(
      WriterClock clock,
      OpenCommit commit,
      Inbox inbox,
      Tenants tenants,
      Supplier<ColdReader> newReader,
      LoadAdmission admission,
      Function<TenantRows, TenantLoader> newLoader,
      TenantUnloader unloader,
      BacklogSamples samples,
      TenantHooks hooks) {
    this.clock = clock;
    this.commit = commit;
    this.inbox = inbox;
    this.tenants = tenants;
    this.admission = admission;
    this.newLoader = newLoader;
    this.unloader = unloader;
    this.samples = samples;
    this.hooks = hooks;
    sharedLane = new Lane(newReader.get());
    largeLane = new Lane(newReader.get());
  }

  /**
   * Marks all stored tenants as unloaded, before the writer starts. One with an active group that
   * has due messages is due at once (time 0): alerts need metrics by group, and a summary has none.
   */
  public void markAllUnloaded(Snapshot snapshot) throws SQLException {
    long now = clock.now();
    snapshot.tenants((tenant, summary) -> {
      var lag = summary.lag();
      boolean isTroubled = lag.troubledGroups() > 0 && now < lag.dormantAtMicros();
      tenants.become(tenant, State.UNLOADED, summary);
      wakeAt(tenant, isTroubled ? 0 : summary.wakeAtMicros());
      hooks.unloaded(tenant, summary);
    });
  }

  /** Marks a tenant as partly unloaded; the summary covers the queues that have left memory. */
  void leaveInPart(UUID tenant, TenantSummary summary) {
    samples.unloading(tenant);
    tenants.become(tenant, State.UNLOADING, summary);
  }

  /** Notes a tenant that has no queue in memory; a null summary for one without queues. */
  public void leave(UUID tenant, TenantSummary summary) {
    if (summary == null) {
      unloader.dropMetrics(tenant);
    }
    clearLoadState(tenant);
    samples.unloading(tenant);
    tenants.become(tenant, summary == null ? State.EMPTY : State.UNLOADED, summary);
    hooks.unloaded(tenant, summary);
    if (summary != null) {
      wakeAt(tenant, summary.wakeAtMicros());
    }
  }

  /** Sets the time of an unloaded tenant's background load; {@code Long.MAX_VALUE} for never. */
  public void wakeAt(UUID id, long micros) {
    if (tenants.isUnloaded(id)) {
      cancelWake(id);
      if (micros != Long.MAX_VALUE) {
        wakes.put(id, clock.atMicros(micros, () -> fallDue(id)));
      }
    }
  }

  private void cancelWake(UUID tenant) {
    due.remove(tenant);
    Wakeups.cancel(wakes.remove(tenant));
  }

  private void fallDue(UUID tenant) {
    noteIfLarge(tenant);
    due.add(tenant);
  }

  private void noteIfLarge(UUID tenant) {
    if (tenants.summary(tenant).heapBytes() > LARGE_BYTES) {
      large.add(tenant);
    }
  }

  /** Forgets a tenant's wakeup and what earlier failures left, and resumes its commands. */
  private void clearLoadState(UUID id) {
    var tenant = tenants.find(id);
    if (tenant != null) {
      cancelWake(id);
      loadedAlone.remove(id);
      admission.forgetEstimate(id);
      tenant.forgetRefusal();
      stopWaiting(id);
    }
  }

  private void stopWaiting(UUID tenant) {
    large.remove(tenant);
    wanted.remove(tenant);
    inbox.resume(tenant);
    endQuickLoad(tenant);
  }

  /**
   * Requests a tenant's load, for a caller that serves other tenants too. The result completes once
   * the tenant is loaded or refused, or as soon as it turns out not to be small or to lack memory.
   */
  public CompletableFuture<Void> loadIfQuick(UUID id) {
    if (request(id) || large.contains(id) || !admission.isSmall(id)) {
      return CompletableFuture.completedFuture(null);
    }
    return quickLoads.computeIfAbsent(id, _ -> new CompletableFuture<>());
  }

  private void endQuickLoad(UUID id) {
    var load = quickLoads.remove(id);
    if (load != null) {
      load.complete(null);
    }
  }

  /** Notes a request, and asks for its tenant's load; true if it can be served or refused now. */
  public boolean request(UUID tenant) {
    long now = clock.now();
    if (!tenants.isUnloaded(tenant)) {
      tenants.markUsed(tenant, now);
      return tenants.state(tenant) != State.DRAINING;
    }
    var refusal = tenants.find(tenant).refusal();
    boolean willBeRefused =
        tenants.isMoving(tenant) || (refusal != null && now < refusal.untilMicros());
    if (willBeRefused) {
      return true;
    }
    noteIfLarge(tenant);
    mayStartLoad |= wanted.putIfAbsent(tenant, now) == null;
    return false;
  }

  /** Why a command that {@code request} let pass is refused; null if its tenant is in memory. */
  public EngineUnavailableException refusal(UUID tenant) {
    if (!tenants.isUnloaded(tenant)) {
      return null;
    }
    var refusal = tenants.find(tenant).refusal();
    // Without a refusal, the command was admitted because of a move that has ended since.
    return refusal == null ? EngineUnavailableException.moving(/* gone= */ false) : refusal.why();
  }

  public boolean hasFailed(UUID tenant) {
    return tenants.isUnloaded(tenant) && tenants.find(tenant).hasFailedToLoad();
  }

  public boolean isInTransit(UUID tenant) {
    var state = tenants.state(tenant);
    return state == State.LOADING || state == State.DRAINING || state == State.UNLOADING;
  }

  /** Whether a load has built a part of some tenant. */
  public boolean isBuilding() {
    return sharedLane.loader != null || largeLane.loader != null;
  }

  public boolean isAwaited() {
    return !wanted.isEmpty();
  }

  public boolean isAwaited(UUID tenant) {
    return wanted.containsKey(tenant) || tenants.state(tenant) == State.DRAINING;
  }

  /** Whether {@link #buildLoadedRows} or {@link #startNextLoads} has something to do now. */
  public boolean hasNews() {
    return mayStartLoad || isBuilding();
  }

  /** Starts the loads that are due, between two commits; they read once those are durable. */
  public void startNextLoads(Executor whenDurable) {
    planLoads();
    sharedLane.reader.start(whenDurable);
    largeLane.reader.start(whenDurable);
  }

  private void planLoads() {
    mayStartLoad = false;
    admission.beginRound(); // Clears its demand on Eviction, which the checks below renew.
    if (wanted.isEmpty() && due.isEmpty()) {
      return;
    }
    var use = admission.use();
    long now = commit.nowMicros();
    if (sharedLane.batch.isEmpty()) {
      // The first of these that yields a batch: wanted tenants, small wanted ones, due ones.
      boolean smallOnly = now < sharedLane.smallOnlyUntilMicros;
      List<UUID> ids = smallOnly ? List.of() : batch(wanted.keySet(), BATCH_TENANTS_MAX, use);
      if (ids.isEmpty()) {
        var small = wanted.keySet().stream().filter(admission::isSmall).toList();
        ids = batch(small, BATCH_TENANTS_MAX, use);
      }
      // While memory is short, background loads are spaced out, since they displace tenants.
      long restMicrosMin = ids.isEmpty() && Eviction.isShort(use) ? SECOND_MICROS / 2 : 0;
      if (ids.isEmpty() && !smallOnly && now >= sharedLane.backgroundAtMicros) {
        ids = batch(due, BACKGROUND_TENANTS_MAX, use);
      }
      long bytesMax = Math.min(LARGE_BYTES, LoadAdmission.availableBytes(use));
      load(sharedLane, ids, bytesMax, restMicrosMin);
    }
    if (largeLane.batch.isEmpty() && !large.isEmpty()) {
      loadLarge(use, now >= largeLane.backgroundAtMicros);
    }
  }

  private void loadLarge(BudgetUse use, boolean mayLoadDue) {
    var waiting = new ArrayList<>(large);
    Comparator<UUID> wantedFirst = Comparator.comparing(tenant -> !wanted.containsKey(tenant));
    waiting.sort(wantedFirst);
    for (var tenant : waiting) {
      if ((mayLoadDue || wanted.containsKey(tenant)) && mayReadNow(tenant, use)) {
        load(largeLane, List.of(tenant), LoadAdmission.availableBytes(use), /* restMicrosMin= */ 0);
        return;
      }
    }
  }

  /** Whether to read a tenant now: not while it moves, or fits only after others are unloaded. */
  private boolean mayReadNow(UUID tenant, BudgetUse use) {
    if (isInTransit(tenant)) {
      return false;
    }
    if (tenants.isMoving(tenant)) {
      clearLoadState(tenant);
      return false;
    }
    if (admission.admit(tenant, wanted.containsKey(tenant), use)) {
      return true;
    }
    refuseIfOverdue(tenant);
    return false;
  }

  void cancelDrain(UUID tenant) {
    tenants.become(tenant, State.LOADED, null);
    inbox.resume(tenant);
  }

  /** For a tenant that does not fit yet: its commands wait for a while, and are then refused. */
  private void refuseIfOverdue(UUID tenant) {
    endQuickLoad(tenant);
    long now = commit.nowMicros();
    if (now - wanted.getOrDefault(tenant, now) >= CAPACITY_WAIT_MICROS_MAX
        && !isInTransit(tenant)) {
      refuse(tenant, EngineUnavailableException.noCapacityToLoad(), now + SECOND_MICROS);
    }
  }

  private void refuse(UUID tenant, EngineUnavailableException why, long untilMicros) {
    tenants.find(tenant).refuse(why, untilMicros);
    stopWaiting(tenant);
  }

  /** The first of some tenants, as many as a shared load takes. */
  private List<UUID> batch(Collection<UUID> ids, int tenantsMax, BudgetUse use) {
    var batch = new ArrayList<UUID>();
    long bytes = 0;
    var first = ids.stream().filter(tenant -> !large.contains(tenant)).limit(tenantsMax).toList();
    for (var tenant : first) {
      if (!mayReadNow(tenant, use)) {
        // If the check has dropped it from ids, tenants behind the first ones may be next now.
        mayStartLoad |= !ids.contains(tenant);
        continue;
      }
      long heapBytes = tenants.summary(tenant).heapBytes();
      // One that must be loaded alone counts as more than a full batch.
      bytes += loadedAlone.contains(tenant) ? BATCH_BYTES_MAX + 1 : heapBytes;
      if (!batch.isEmpty()
          && bytes > Math.min(BATCH_BYTES_MAX, LoadAdmission.availableBytes(use))) {
        break;
      }
      batch.add(tenant);
    }
    return batch;
  }

  private void load(Lane lane, List<UUID> ids, long bytesMax, long restMicrosMin) {
    if (ids.isEmpty()) {
      return;
    }
    lane.batch = new LinkedHashMap<>();
    ids.forEach(tenant -> lane.batch.put(tenant, tenants.summary(tenant)));
    lane.batch.forEach((id, summary) -> tenants.become(id, State.LOADING, summary));
    lane.isBackground = ids.stream().noneMatch(wanted::containsKey);
    lane.beginMicros = clock.now();
    lane.restMicrosMin = restMicrosMin;
    lane.bytesMax = bytesMax;
    long openRowsMax = lane == sharedLane ? SHARED_OPEN_ROWS_MAX : Long.MAX_VALUE;
    lane.reader.ask(
        Payer.BROKER_ITSELF,
        session -> read(session, ids, bytesMax, openRowsMax),
        read -> {
          if (read.failure == null) {
            // A SavedQueue is stale once its queue is in memory, so its row is deleted.
            commit.rows().savedQueuesGone.addAll(read.rows.savedIds);
            lane.loader = newLoader.apply(read.rows);
          } else {
            failed(lane, read.failure);
          }
        });
  }

  /** Runs on the loader's thread. A lost session is no tenant's fault, and ends the term. */
  private static Read read(Storage.Reader session, List<UUID> ids, long bytesMax, long openRowsMax)
      throws SQLException {
    try (var stored = session.queues()) {
      return new Read(new TenantRows(stored, ids, bytesMax, openRowsMax), null);
    } catch (SQLException | RuntimeException e) {
      if (e instanceof SQLException failure && Database.sessionLost(failure)) {
        throw failure;
      }
      return new Read(null, e);
    }
  }

  /** Takes some more of the rows that have been read into memory, in the open commit. */
  public void buildLoadedRows(int rowsMax) {
    buildLoadedRows(sharedLane, rowsMax);
    buildLoadedRows(largeLane, rowsMax);
  }

  private void buildLoadedRows(Lane lane, int rowsMax) {
    if (lane.loader == null) {
      return;
    }
    try {
      boolean isFinished = lane.loader.step(rowsMax);
      // The loader sets wakeups before it has finished; the charts need the backlog before any run.
      if (lane.loader.isRestored) {
        lane.batch.keySet().forEach(id -> samples.fillIn(tenants.find(id)));
      }
      if (!isFinished) {
        // From here on the built queues count in the tenant's totals, so the summary must not.
        lane.batch.keySet().forEach(id -> replaceSummary(id, State.LOADING, TenantSummary.UNKNOWN));
        return;
      }
    } catch (RuntimeException e) {
      unloader.unload(lane.batch.keySet());
      failed(lane, e);
      return;
    }
    long now = commit.nowMicros();
    for (var tenant : lane.batch.keySet()) {
      boolean isAsked = wanted.containsKey(tenant);
      clearLoadState(tenant);
      replaceSummary(tenant, unloader.hasQueues(tenant) ? State.LOADED : State.EMPTY, null);
      hooks.loaded(tenant);
      var resident = tenants.markUsed(tenant, now);
      if (resident != null) {
        resident.loaded(now, isAsked);
      }
    }
    end(lane);
  }

  private void replaceSummary(UUID tenant, State state, TenantSummary summary) {
    if (tenants.summary(tenant).isKnown()) {
      commit.rows().summariesGone.add(tenant);
    }
    unloader.dropMetrics(tenant);
    tenants.become(tenant, state, summary);
  }

  private void failed(Lane lane, Exception cause) {
    lane.batch.keySet().forEach(id -> tenants.become(id, State.UNLOADED, tenants.summary(id)));
    var tenant = lane.batch.keySet().iterator().next();
    if (lane.batch.size() > 1) {
      loadedAlone.addAll(lane.batch.keySet()); // Which one is at fault is unknown.
    } else if (lane == sharedLane && cause instanceof TenantRows.TooLargeException) {
      large.add(tenant);
      endQuickLoad(tenant);
    } else if (cause instanceof TenantRows.TooLargeException
        && admission.mayFitLater(tenant, lane.bytesMax)) {
      admission.raiseEstimate(tenant, lane.bytesMax);
    } else {
      LOG.error(
          "tenant {} can't be loaded, and its requests are refused: {}", tenant, cause.toString());
      LOG.debug("cause", cause);
      long now = clock.now();
      // A first failed statement has most likely waited for a lock, which took no CPU.
      boolean mayBeTemporary = cause instanceof SQLException && !hasFailed(tenant);
      long restMicros = mayBeTemporary ? 0 : FAILURE_REST_FACTOR * (now - lane.beginMicros);
      long until = now + Math.max(FAILURE_REST_MICROS_MIN, restMicros);
      loadedAlone.add(tenant);
      refuse(tenant, EngineUnavailableException.notLoaded(), until);
      wakeAt(tenant, until + FAILURE_WAKE_MICROS);
    }
    end(lane);
  }

  /** Frees a lane and begins its rest. The pass at its end plans the next load. */
  private void end(Lane lane) {
    long tookMicros = clock.now() - lane.beginMicros;
    if (lane.batch.values().stream()
        .anyMatch(one -> one.heapBytes() > LoadAdmission.SMALL_BYTES_MAX)) {
      lane.smallOnlyUntilMicros =
          commit.nowMicros() + Math.min(SECOND_MICROS, REST_FACTOR * tookMicros);
      clock.causePassAt(lane.smallOnlyUntilMicros);
    }
    lane.batch = Map.of();
    lane.loader = null;
    long restMicros = Math.max(lane.restMicrosMin, REST_FACTOR * tookMicros);
    if (lane.isBackground) {
      long longerMicros = Math.min(BACKGROUND_REST_MICROS_MAX, BACKGROUND_REST_FACTOR * tookMicros);
      restMicros = Math.max(restMicros, longerMicros);
    }
    lane.backgroundAtMicros = commit.nowMicros() + restMicros;
    if (restMicros > 0) {
      clock.causePassAt(lane.backgroundAtMicros);
    }
  }

  /** The sessions that are open; a lane's first load opens one. For any thread. */
  public int sessions() {
    return (sharedLane.reader.isOpen() ? 1 : 0) + (largeLane.reader.isOpen() ? 1 : 0);
  }

  /** Closes the sessions, after the writer's thread has ended. */
  public void close() {
    List.copyOf(quickLoads.keySet()).forEach(this::endQuickLoad);
    sharedLane.reader.close();
    largeLane.reader.close();
  }
}
