package dev.queencell.broker.writer.residency;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.journal.Snapshot;
import dev.queencell.broker.journal.Storage;
import dev.queencell.broker.share.Payer;
import dev.queencell.broker.store.Database;
import dev.queencell.broker.store.TenantSummary;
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
 * inbox, and in the background when they have something due or no stored totals. {@link
 * LoadAdmission} decides whether they fit, and {@link Eviction} unloads them.
 *
 * <p>A load reads the rows on a thread and a database session of its own, and the writer then
 * builds the objects in steps. Tenants that arrive meanwhile share the next load, which takes the
 * same few statements for any number of them. Large tenants are loaded one by one in a second
 * <em>lane</em>, so that no smaller one waits for them. After a tenant that is not small, the
 * shared lane loads only small ones for a while, so tenants that keep displacing each other take a
 * bounded part of the CPU. If a load of several tenants fails, each is tried alone. The commands of
 * a tenant that fails alone are refused until its next try.
 */
public final class Residency {
  private static final Logger LOG = LoggerFactory.getLogger(Residency.class);

  private static final long SECOND_MICROS = 1_000_000;

  /** A shared load takes no further tenant beyond these bounds. */
  private static final int BATCH_TENANTS_MAX = 64;

  private static final long BATCH_BYTES_MAX = 2L << 20;

  /** A tenant that takes more heap is <em>large</em>. */
  private static final long LARGE_BYTES = 8L << 20;

  /** A tenant is large too if its load reads more rows of uncompleted messages than this. */
  private static final int SHARED_OPEN_ROWS_MAX = 5_000;

  /**
   * The most tenants of a background load: a request may wait for that load, and a tenant without a
   * summary may be of any size. While memory is short, there are two such loads in a second.
   */
  private static final int BACKGROUND_TENANTS_MAX = 4;

  /** The pause after a load, in multiples of the load's duration. */
  private static final int REST_FACTOR = 2;

  /** How long a failed tenant is refused, in multiples of its load's duration, and at least. */
  private static final int FAILURE_REST_FACTOR = 20;

  private static final long FAILURE_REST_MICROS_MIN = 10 * SECOND_MICROS;

  /**
   * The pause after a background load, with its longest length. Most of these follow a start, when
   * the compiler needs the CPU too, and a cell at its cap holds up every request.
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
  private final BacklogSamples samples;
  private final TenantHooks hooks;
  private final Lane sharedLane;
  private final Lane largeLane;

  /** The unloaded tenants whose commands wait, and since when; oldest first. */
  private final Map<UUID, Long> wanted = new LinkedHashMap<>();

  /** The unloaded tenants that are due for a background load. */
  private final Set<UUID> due = new LinkedHashSet<>();

  /** The large tenants that are wanted or due; oldest first. */
  private final Set<UUID> large = new LinkedHashSet<>();

  /** The wakeups that make unloaded tenants due. */
  private final Map<UUID, Wakeups.Wakeup<Runnable>> wakes = new HashMap<>();

  /** The tenants whose load has failed, and which therefore share none with others. */
  private final Set<UUID> loadedAlone = new HashSet<>();

  private final Map<UUID, CompletableFuture<Void>> quickLoads = new HashMap<>();

  /** The next pass may be able to start a load. */
  private boolean news;

  /** Runs loads one after another on its own reader, and holds the state of the current one. */
  private static final class Lane {
    final ColdReader reader;

    /** The tenants of the load under way, with the summaries that they had before it. */
    Map<UUID, TenantSummary> batch = Map.of();

    /** Null unless the rows have been read. */
    TenantLoader loader;

    boolean isBackground;
    long beginMicros;
    long bytesMax;
    long restMicrosMin;
    long backgroundAtMicros;
    long smallOnlyUntilMicros;

    Lane(ColdReader reader) {
      this.reader = reader;
    }
  }

  /** The rows of a load, or else why they could not be read. */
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
   * Marks all stored tenants as unloaded, before the writer starts. Those with a group that an
   * alert may be about are loaded in the background, since a summary has no series of groups.
   */
  public void begin(Snapshot snapshot) throws SQLException {
    long now = clock.now();
    snapshot.tenants(
        (tenant, summary) -> {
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
      unloader.dropSeries(tenant);
    }
    forget(tenant);
    samples.unloading(tenant);
    tenants.become(tenant, summary == null ? State.EMPTY : State.UNLOADED, summary);
    hooks.unloaded(tenant, summary);
    if (summary != null) {
      wakeAt(tenant, summary.wakeAtMicros());
    }
  }

  /** Schedules a background load of a tenant, if it is unloaded. */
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

  /** Clears the state of a tenant's next load, and resumes its commands. */
  private void forget(UUID id) {
    var tenant = tenants.find(id);
    if (tenant != null) {
      cancelWake(id);
      loadedAlone.remove(id);
      admission.forgetEstimate(id);
      tenant.forgetRefusal();
      release(id);
    }
  }

  private void release(UUID tenant) {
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
      return tenants.use(tenant, now) != null || tenants.state(tenant) != State.DRAINING;
    }
    var refusal = tenants.find(tenant).refusal();
    if (tenants.moveRefusal(tenant) != null || (refusal != null && now < refusal.untilMicros())) {
      return true;
    }
    noteIfLarge(tenant);
    news |= wanted.putIfAbsent(tenant, now) == null;
    return false;
  }

  /** Why a command that {@code request} let pass is refused; null if its tenant is in memory. */
  public EngineUnavailableException refusal(UUID tenant) {
    if (!tenants.isUnloaded(tenant)) {
      return null;
    }
    var refusal = tenants.find(tenant).refusal();
    // Without a refusal, the command was admitted because of a move that has ended since.
    return refusal == null ? EngineUnavailableException.moving(false) : refusal.why();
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

  /** Whether commands wait for their tenant to be loaded. */
  public boolean isAwaited() {
    return !wanted.isEmpty();
  }

  public boolean isAwaited(UUID tenant) {
    return wanted.containsKey(tenant) || tenants.state(tenant) == State.DRAINING;
  }

  /** Whether {@link #build} or {@link #loadNext} has something to do now. */
  public boolean hasNews() {
    return news || isBuilding();
  }

  /** Starts the loads that are due, between two commits; they read once those are durable. */
  public void loadNext(Executor whenDurable) {
    askNext();
    sharedLane.reader.start(whenDurable);
    largeLane.reader.start(whenDurable);
  }

  private void askNext() {
    news = false;
    admission.beginRound();
    if (wanted.isEmpty() && due.isEmpty()) {
      return;
    }
    var use = admission.use();
    long now = commit.nowMicros();

    if (sharedLane.batch.isEmpty()) {

      boolean rests = now < sharedLane.smallOnlyUntilMicros;
      List<UUID> ids = rests ? List.of() : batch(wanted.keySet(), BATCH_TENANTS_MAX, use);
      if (ids.isEmpty()) {
        var small = wanted.keySet().stream().filter(admission::isSmall).toList();
        ids = batch(small, BATCH_TENANTS_MAX, use);
      }
      boolean isSlow = ids.isEmpty() && Eviction.isShort(use);
      if (ids.isEmpty() && !rests && now >= sharedLane.backgroundAtMicros) {
        ids = batch(due, BACKGROUND_TENANTS_MAX, use);
      }
      long bytesMax = Math.min(LARGE_BYTES, LoadAdmission.availableBytes(use));
      load(sharedLane, ids, bytesMax, isSlow ? SECOND_MICROS / 2 : 0);
    }
    if (largeLane.batch.isEmpty() && !large.isEmpty()) {
      loadLarge(use, now >= largeLane.backgroundAtMicros);
    }
  }

  private void loadLarge(BudgetUse use, boolean ofBackgroundToo) {
    var waiting = new ArrayList<>(large);
    waiting.sort(Comparator.comparing(tenant -> !wanted.containsKey(tenant)));
    for (var tenant : waiting) {
      if ((ofBackgroundToo || wanted.containsKey(tenant)) && checkCapacity(tenant, use)) {
        load(largeLane, List.of(tenant), LoadAdmission.availableBytes(use), 0);
        return;
      }
    }
  }

  /** Whether to read a tenant now: not while it moves, or fits only after others are unloaded. */
  private boolean checkCapacity(UUID tenant, BudgetUse use) {
    if (isInTransit(tenant)) {
      return false;
    }
    if (tenants.moveRefusal(tenant) != null) {
      forget(tenant);
      return false;
    }
    if (admission.admit(tenant, wanted.containsKey(tenant), use)) {
      return true;
    }
    refuseIfOverdue(tenant);
    return false;
  }

  /** Serves a tenant again that could not be drained. */
  void cancelDrain(UUID tenant) {
    tenants.become(tenant, State.LOADED, null);
    inbox.resume(tenant);
  }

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
    release(tenant);
  }

  /** The first of some tenants, as many as a shared load takes. */
  private List<UUID> batch(Collection<UUID> ids, int tenantsMax, BudgetUse use) {
    var batch = new ArrayList<UUID>();
    long bytes = 0;
    var first = ids.stream().filter(tenant -> !large.contains(tenant)).limit(tenantsMax).toList();
    for (var tenant : first) {
      if (!checkCapacity(tenant, use)) {
        // Tenants behind the first ones may be next now.
        news |= !ids.contains(tenant);
        continue;
      }
      long heapBytes = tenants.summary(tenant).heapBytes();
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
  public void build(int rowsMax) {
    build(sharedLane, rowsMax);
    build(largeLane, rowsMax);
  }

  private void build(Lane lane, int rowsMax) {
    if (lane.loader == null) {
      return;
    }
    try {
      boolean isWhole = lane.loader.step(rowsMax);
      if (lane.loader.isRestored) {
        lane.batch.keySet().forEach(id -> samples.fillIn(tenants.find(id)));
      }
      if (!isWhole) {
        // From here on the queues count in the sums, and wakeups may change them.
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
      forget(tenant);
      replaceSummary(tenant, unloader.hasQueues(tenant) ? State.LOADED : State.EMPTY, null);
      hooks.loaded(tenant);
      var resident = tenants.use(tenant, now);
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
    unloader.dropSeries(tenant);
    tenants.become(tenant, state, summary);
  }

  private void failed(Lane lane, Exception cause) {
    lane.batch.keySet().forEach(id -> tenants.become(id, State.UNLOADED, tenants.summary(id)));
    var tenant = lane.batch.keySet().iterator().next();
    if (lane.batch.size() > 1) {
      loadedAlone.addAll(lane.batch.keySet());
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

  /** Frees a lane and begins its pauses; the pass that ends a pause starts the next load. */
  private void end(Lane lane) {
    long tookMicros = clock.now() - lane.beginMicros;
    if (lane.batch.values().stream()
        .anyMatch(one -> one.heapBytes() > LoadAdmission.SMALL_BYTES_MAX)) {
      lane.smallOnlyUntilMicros =
          commit.nowMicros() + Math.min(SECOND_MICROS, REST_FACTOR * tookMicros);
      clock.atMicros(lane.smallOnlyUntilMicros, () -> {});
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
      clock.atMicros(lane.backgroundAtMicros, () -> {});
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
