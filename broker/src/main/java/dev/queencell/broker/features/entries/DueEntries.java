package dev.queencell.broker.features.entries;

import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.maintenance.Switches;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.EntryCalls;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import dev.queencell.platform.Housekeeping;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Background thread that either fires timers (scheduled messages) or deletes expired key-value
 * pairs; both are stored as rows with a due time. It sleeps until the next row is due, reads some
 * due rows of each tenant that has any, and submits each tenant's rows to the broker's writer
 * thread as a transaction. A tenant with more due rows then queues behind the others, and is
 * throttled like other long work. The thread's reads bypass the limit on concurrent reads. Rows
 * that are not due cost nothing.
 *
 * <p>A cron schedule's due time is valid only until the wall clock is stepped. After a step, the
 * thread for timers passes every schedule to the writer once, which recomputes its due time.
 */
public final class DueEntries implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DueEntries.class);

  /** The polling interval for a new term, the end of a pause or the end of a failure. */
  private static final long POLL_MICROS = 500_000;

  /** Expired keys are invisible already; they accumulate for this long, to share a commit. */
  private static final long PRUNE_LATE_MICROS = 2_000_000;

  /** One step serves this many tenants, which divide its rows and bytes among them. */
  private static final int STEP_TENANTS = 32;

  private static final long STEP_BYTES = 4L * 1024 * 1024;

  /** A tenant whose load takes longer is served in a later step. */
  private static final long LOAD_WAIT_MS_MAX = 100;

  private final WriterCalls calls;
  private final EntryKey.Kind kind;
  private final BooleanSupplier paused;
  private final Function<List<Entry>, TransactionParticipant> participantOf;
  private final Housekeeping thread;

  /** For each tenant that a step has not finished, since when its oldest entry is due. */
  private final Map<UUID, Long> overdue = new ConcurrentHashMap<>();

  /** The tenants that may have schedules from before the wall clock's last step. */
  private final Set<UUID> stale = new HashSet<>();

  private long epoch;
  private long steppedAtMicros;
  private volatile boolean closed;

  /** Starts the thread. */
  public DueEntries(
      WriterCalls calls,
      EntryKey.Kind kind,
      BooleanSupplier paused,
      Function<List<Entry>, TransactionParticipant> participantOf) {
    this.calls = calls;
    this.kind = kind;
    this.paused = paused;
    this.participantOf = participantOf;
    thread = new Housekeeping("due-" + kind.word());
    thread.every("process due entries", 0, POLL_MICROS / 1_000, this::run);
  }

  /** Starts the thread that prunes expired keys. */
  public static DueEntries pruning(WriterCalls calls, Maintenance maintenance) {
    return new DueEntries(
        calls,
        EntryKey.Kind.KV,
        () -> maintenance.paused(Switches.Kind.KV),
        TransactionParticipant::expiring);
  }

  /** Starts the thread that prunes the expired entries of SQS. */
  public static DueEntries sqsPruning(WriterCalls calls) {
    return new DueEntries(calls, EntryKey.Kind.SQS, () -> false, TransactionParticipant::expiring);
  }

  private void run() {
    try {
      while (!closed) {
        var term = calls.termNow();
        if (term != null && term.epoch != epoch) {
          epoch = term.epoch;
          overdue.clear();
          stale.clear();
          steppedAtMicros = 0;
        }
        if (term == null) {
          TimeUnit.MICROSECONDS.sleep(POLL_MICROS);
        } else {
          followWallClock(term);
          step(term, new EntryCalls(term).awaitDue(kind, STEP_TENANTS, lateMicros(), POLL_MICROS));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void followWallClock(Term term) {
    long latest = term.timeline().steppedAtMicros();
    if (kind == EntryKey.Kind.TIMER && latest != steppedAtMicros) {
      try {
        stale.addAll(WriterCalls.joined(new EntryCalls(term).wakeTimers()));
        steppedAtMicros = latest;
      } catch (RuntimeException e) {
        logFailure(e);
      }
    }
  }

  private long lateMicros() {
    return kind == EntryKey.Kind.TIMER ? 0 : PRUNE_LATE_MICROS;
  }

  /** Processes some due entries of each tenant, and schedules the tenant's next step. */
  private void step(Term term, List<UUID> tenants) {
    if (tenants.isEmpty()) {
      return;
    }

    try {
      long beginNanos = System.nanoTime();
      var postponed = paused.getAsBoolean() ? Set.copyOf(tenants) : process(term, tenants);
      long eachNanos = (System.nanoTime() - beginNanos) / tenants.size();
      var found =
          calls.readAtOnce(
              EntryStore.SQL, tx -> tx.list("entries/next_due", Next.class, tenants, kind.word()));
      tenants.forEach(overdue::remove);
      found.forEach(next -> reschedule(term, next, postponed.contains(next.tenant), eachNanos));
      return;
    } catch (RuntimeException | Error e) {
      logFailure(e);
    }
    for (var tenant : tenants) {
      overdue.putIfAbsent(tenant, term.nowMicros());
      new EntryCalls(term).schedule(kind, tenant, term.nowMicros() + POLL_MICROS);
    }
  }

  /** When a tenant's earliest timer or expiring key is due. */
  record Next(UUID tenant, long dueAtMicros) {}

  private void reschedule(Term term, Next next, boolean isPostponed, long tookNanos) {
    long now = term.nowMicros();
    long atMicros =
        stale.contains(next.tenant) ? Math.min(now, next.dueAtMicros) : next.dueAtMicros;
    if (atMicros <= now - lateMicros()) {
      overdue.put(next.tenant, atMicros);
      var pace = calls.shares().pace;
      pace.charge(next.tenant, tookNanos);
      atMicros = now - lateMicros() + pace.waitNanos(next.tenant) / 1_000;
    }
    new EntryCalls(term)
        .schedule(
            kind, next.tenant, isPostponed ? Math.max(atMicros, now + POLL_MICROS) : atMicros);
  }

  /** Some stale schedules of each tenant; a tenant without any is stale no more. */
  private List<Entry> staleSchedules(List<UUID> tenants, int rows, long bytes) {
    var staleTenants = tenants.stream().filter(stale::contains).toList();
    if (staleTenants.isEmpty()) {
      return List.of();
    }
    var found =
        calls.readAtOnce(
            EntryStore.SQL,
            tx ->
                tx.list(
                    "entries/stale_schedules",
                    Entry::of,
                    staleTenants,
                    steppedAtMicros,
                    rows,
                    bytes));
    staleTenants.forEach(stale::remove);
    found.forEach(entry -> stale.add(entry.key().tenant()));
    return found;
  }

  /**
   * Returns the tenants that must wait: they are unloaded, their transaction has failed, or a
   * correction of the clock has postponed their first expiry.
   */
  private Set<UUID> process(Term term, List<UUID> tenants) {
    var failed = new HashSet<>(new EntryCalls(term).stillUnloaded(tenants, LOAD_WAIT_MS_MAX));
    long now = term.nowMicros();
    int rows = Limits.ENTRY_REMOVALS_MAX / tenants.size();
    long bytes = STEP_BYTES / tenants.size();
    var due =
        calls.readAtOnce(
            EntryStore.SQL,
            tx -> tx.list("entries/due", Entry::of, tenants, kind.word(), now, rows, bytes));
    var started = new HashMap<UUID, CompletableFuture<Boolean>>();
    Stream.concat(
            staleSchedules(tenants, rows, bytes).stream(),
            due.stream().filter(entry -> !stale.contains(entry.key().tenant())))
        .filter(entry -> !failed.contains(entry.key().tenant()))
        .collect(Collectors.groupingBy(entry -> entry.key().tenant()))
        .forEach((tenant, own) -> started.put(tenant, start(term, tenant, own)));
    started.forEach((tenant, done) -> {
      try {
        WriterCalls.joined(done);
      } catch (RuntimeException e) {
        logFailure(e);
        failed.add(tenant);
      }
    });
    var timeline = term.timeline();
    due.stream()
        .filter(entry -> !entry.on(timeline).isDue(now))
        .forEach(entry -> failed.add(entry.key().tenant()));
    return failed;
  }

  /** An entry that can't be read fails its tenant's future, and no other tenant of the step. */
  private CompletableFuture<Boolean> start(Term term, UUID tenant, List<Entry> due) {
    return CompletableFuture.completedFuture(due)
        .thenCompose(entries -> TransactionCalls.start(term, tenant, participantOf.apply(entries)));
  }

  private void logFailure(Throwable failure) {
    if (failure instanceof EngineUnavailableException) {
      LOG.debug("due entries of the kind {} are delayed: {}", kind.word(), failure.getMessage());
    } else {
      LOG.warn("due entries of the kind {} are stalled", kind.word(), failure);
    }
  }

  /** For how long the oldest due entry has waited; 0 when none is due. */
  public double lagSeconds() {
    var term = calls.termNow();
    if (term == null) {
      return 0;
    }
    long oldest =
        overdue.values().stream().reduce(new EntryCalls(term).firstDueMicros(kind), Math::min);
    return Math.max(0, term.nowMicros() - oldest) / 1e6;
  }

  @Override
  public void close() {
    closed = true;
    thread.close();
  }
}
