package dev.queencell.broker.entries;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.maintenance.Switches;
import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.writer.EntryRemoval;
import dev.queencell.broker.writer.Rider;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.TransactionCalls;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.sql.Tx;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that works off the due entries of one kind: fires timers, or prunes expired keys. It
 * sleeps until the next entry is due, reads the due rows from the head of their index, and gives
 * each tenant's rows to the writer as a rider. Entries that are not due cost nothing.
 */
public final class DueEntries implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DueEntries.class);

  /** How late a new term, the end of a pause or the end of a failure is noticed. */
  private static final long LOOK_MICROS = 500_000;

  /** Expired keys are invisible already; they gather for so long, to share a commit. */
  private static final long PRUNE_LATE_MICROS = 2_000_000;

  private final WriterCalls calls;
  private final EntryKey.Kind kind;
  private final BooleanSupplier paused;
  private final Function<List<Entry>, Rider> riderOf;
  private final Thread thread;

  /** Tenants whose rider failed, and until when: their rows must not hold up those of others. */
  private final Map<UUID, Long> resting = new HashMap<>();

  private volatile long oldestDueMicros = Entry.NEVER;
  private volatile boolean closed;

  /** Starts the thread. */
  public DueEntries(
      WriterCalls calls,
      EntryKey.Kind kind,
      BooleanSupplier paused,
      Function<List<Entry>, Rider> riderOf) {
    this.calls = calls;
    this.kind = kind;
    this.paused = paused;
    this.riderOf = riderOf;
    thread = Thread.ofVirtual().name("due-" + kind.word()).start(this::run);
  }

  /** Starts the thread that prunes expired keys. */
  public static DueEntries pruning(WriterCalls calls, Maintenance maintenance) {
    return new DueEntries(
        calls, EntryKey.Kind.KV, () -> maintenance.paused(Switches.Kind.KV), EntryRemoval::new);
  }

  private void run() {
    long lateMicros = kind == EntryKey.Kind.KV ? PRUNE_LATE_MICROS : 0;
    try {
      while (!closed) {
        var term = calls.termNow();
        if (term == null) {
          TimeUnit.MICROSECONDS.sleep(LOOK_MICROS);
        } else if (term.writer.entries.nextDue(kind).take(lateMicros, LOOK_MICROS)) {
          term.writer.entries.nextDue(kind).notAfter(step(term));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Works off some due entries; returns when to look again. */
  private long step(Term term) {
    var entries = term.writer.entries;
    if (entries.sums.of(null, kind).entries() == 0) {
      oldestDueMicros = Entry.NEVER;
      return Entry.NEVER;
    }
    long now = entries.nowMicros();
    resting.values().removeIf(until -> until <= now);
    try {
      boolean isPaused = paused.getAsBoolean();
      if (!isPaused) {
        workOff(term, now);
      }
      long next = calls.read(EntryStore.SQL, this::readNextDue);
      oldestDueMicros = next;
      return isPaused
          ? Math.max(next, now + LOOK_MICROS)
          : resting.values().stream().reduce(next, Math::min);
    } catch (EngineUnavailableException e) {
      LOG.debug("due entries of the kind {} wait: {}", kind.word(), e.getMessage());
    } catch (RuntimeException e) {
      LOG.warn("due entries of the kind {} are held up", kind.word(), e);
    }
    return entries.nowMicros() + LOOK_MICROS;
  }

  private void workOff(Term term, long now) {
    var due = calls.read(EntryStore.SQL, tx -> readDue(tx, now));
    var started = new HashMap<UUID, CompletableFuture<Boolean>>();
    due.stream()
        .collect(Collectors.groupingBy(entry -> entry.key().tenant()))
        .forEach(
            (tenant, own) ->
                started.put(tenant, TransactionCalls.start(term, tenant, riderOf.apply(own))));
    started.forEach(
        (tenant, done) -> {
          try {
            WriterCalls.joined(done);
          } catch (EngineUnavailableException e) {
            resting.put(tenant, term.writer.entries.nowMicros() + LOOK_MICROS);
          }
        });
  }

  private long readNextDue(Tx tx) throws SQLException {
    var skipped = List.copyOf(resting.keySet());
    return tx.one("entries/next_due", Long.class, kind.word(), skipped).orElse(Entry.NEVER);
  }

  private List<Entry> readDue(Tx tx, long now) throws SQLException {
    var skipped = List.copyOf(resting.keySet());
    return tx.list("entries/due", Entry::of, kind.word(), now, skipped, EntryRemoval.ENTRIES_MAX);
  }

  /** For how long the oldest due entry has waited; 0 when none is due. */
  public double lagSeconds() {
    return Optional.ofNullable(calls.termNow())
        .map(term -> Math.max(0, term.writer.entries.nowMicros() - oldestDueMicros) / 1e6)
        .orElse(0.0);
  }

  @Override
  public void close() {
    closed = true;
    thread.interrupt();
  }
}
