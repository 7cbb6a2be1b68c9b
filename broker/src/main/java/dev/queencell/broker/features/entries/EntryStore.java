package dev.queencell.broker.features.entries;

import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.engine.EntrySum;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.EntryCalls;
import dev.queencell.broker.writer.calls.TransactionCalls;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import tools.jackson.databind.util.RawValue;

/**
 * The request handlers' access to stored entries (key-value pairs, timers and stream state).
 * Changes go through the broker's single writer thread as transactions, and range reads go directly
 * to the database. Thread-safe.
 */
public final class EntryStore {
  static final Statements SQL = Statements.beside(EntryStore.class);

  private static final int SPACES_MAX = 100_000;

  /** Enough for the largest value of a key, so that every page makes progress. */
  private static final long PAGE_BYTES_MIN = 96 * 1024;

  /** For the transactions that run under the caps of a request. */
  public final TransactionCalls transactions;

  private final WriterCalls calls;
  private final PayloadCipher cipher;

  /** A namespace of a tenant's key-value store, and the number of its keys. */
  public record Namespace(String namespace, long keys) {}

  /**
   * A queue with pending timers (messages that will be pushed later): their number, and when the
   * next one is due.
   */
  public record TimerQueue(String queue, long timers, long nextDueMicros) {}

  private record Counted(Entry entry, long spentBytes) {}

  private record Change(List<EntryKey> keys, Consumer<ParticipantContext> step)
      implements TransactionParticipant {
    @Override
    public void apply(ParticipantContext context) {
      step.accept(context);
    }
  }

  public EntryStore(WriterCalls calls, PayloadCipher cipher) {
    this.calls = calls;
    this.transactions = new TransactionCalls(calls);
    this.cipher = cipher;
  }

  /**
   * Runs a participant as a transaction, and returns once it is durable; false if it refused.
   *
   * @param tenant whose place in the writer's inbox it takes; null for the broker's own
   */
  public boolean transact(UUID tenant, TransactionParticipant participant) {
    return transactions.transact(tenant, participant, QueueCaps.NONE);
  }

  /**
   * Runs a step that can't refuse as a transaction. The writer may run it more than once.
   *
   * @param keys of the entries that the step reads or writes
   */
  public void change(UUID tenant, List<EntryKey> keys, Consumer<ParticipantContext> step) {
    transact(tenant, new Change(keys, step));
  }

  /**
   * Reserves heap for a response, to be held until the response is sent.
   *
   * @param forPages reserves the budget of pages, less when memory is short; else nothing yet
   * @throws HttpProblem 429 when the tenant has no capacity
   */
  public TenantShares.Share share(UUID tenant, boolean forPages) {
    return forPages
        ? calls.shares().reserve(tenant, PAGE_BYTES_MIN, EntryPage.BYTES_MAX)
        : calls.shares().responses.open(tenant);
  }

  /**
   * Runs a read after a request's changes are durable. A 429 becomes a 503 of unknown outcome,
   * since a 429 would make the client repeat the changes.
   */
  public static <T> T afterChanges(Supplier<T> reading) {
    try {
      return reading.get();
    } catch (HttpProblem refusal) {
      throw refusal.status() == 429
          ? HttpProblem.unavailable(refusal.getMessage(), "overloaded", HttpProblem.Done.UNKNOWN)
          : refusal;
    }
  }

  /** The current broker time, by which entries are due. */
  public long nowMicros() {
    return calls.term().nowMicros();
  }

  /** How the times of entries relate to the wall clock. */
  public Timeline timeline() {
    return calls.timeline();
  }

  /** A time of an entry as responses show it. */
  public String shown(long micros) {
    return Times.text(timeline().wallMicros(micros));
  }

  /** The stored bytes of all of a tenant's entries; 0 between terms. */
  public long bytesOf(UUID tenant) {
    return Stream.of(EntryKey.Kind.values())
        .mapToLong(kind -> sum(tenant, kind).storedBytes(kind))
        .sum();
  }

  /** The entries of a tenant and a kind; of all tenants for null, and none between terms. */
  public EntrySum sum(UUID tenant, EntryKey.Kind kind) {
    return Optional.ofNullable(calls.termNow())
        .map(term -> new EntryCalls(term).sum(tenant, kind))
        .orElse(EntrySum.NONE);
  }

  private long cacheBytes() {
    return Optional.ofNullable(calls.termNow())
        .map(term -> new EntryCalls(term).cacheBytes())
        .orElse(0L);
  }

  /** An entry's JSON value as its client sent it, for a response. */
  public RawValue value(Entry entry) {
    return new RawValue(cipher.opened(Slice.of(entry.value())).text());
  }

  /** Reads the beginning of a range. */
  public EntryPage page(Range range, int rowsMax, boolean withValues, long bytesMax) {
    var at = range.prefix();
    var timeline = calls.term().timeline();
    Object[] parameters = {
      bytesMax,
      withValues,
      at.tenant(),
      at.kind().word(),
      at.space(),
      at.key(),
      at.key(),
      range.after(),
      range.keys(),
      range.keys(),
      timeline.excesses(),
      timeline.starts(),
      range.dueFromMicros(),
      range.dueToMicros(),
      rowsMax + 1,
      range.keys() == null ? bytesMax : Long.MAX_VALUE
    };
    Tx.Row<Counted> counted = row -> new Counted(Entry.of(row).on(timeline), row.getLong("spent"));
    var found =
        calls.lookUp(
            SQL,
            lookup -> {
              var rows = lookup.list("entries/page", counted, parameters);
              if (range.keys() == null) {
                lookup.markAsScan();
              } else {
                lookup.addProbes(range.keys().size());
                lookup.addBytes(rows.isEmpty() ? 0 : rows.getLast().spentBytes());
              }
              return rows;
            });
    int fit =
        (int) found.stream().limit(rowsMax).filter(row -> row.spentBytes() <= bytesMax).count();
    var entries = found.stream().map(Counted::entry).toList();
    return new EntryPage(
        entries.subList(0, fit),
        entries.subList(fit, entries.size()),
        fit == 0 ? 0 : found.get(fit - 1).spentBytes());
  }

  /** Counts the entries of a space whose keys begin with a text. */
  public long count(EntryKey prefix) {
    var kind = prefix.kind().word();
    return calls.read(
        SQL, tx -> tx.number("entries/count", prefix.tenant(), kind, prefix.space(), prefix.key()));
  }

  /** A tenant's namespaces, in byte order. */
  public List<Namespace> namespaces(UUID tenant) {
    Tx.Row<Namespace> namespace =
        row -> new Namespace(row.getString("space"), row.getLong("entries"));
    return list("entries/spaces", namespace, tenant, EntryKey.Kind.KV.word(), SPACES_MAX);
  }

  /** The queues for which a tenant has timers, next due first. */
  public List<TimerQueue> timerQueues(UUID tenant, int rowsMax) {
    Tx.Row<TimerQueue> queue =
        row -> new TimerQueue(row.getString(1), row.getLong(2), row.getLong(3));
    return list("entries/timer_queues", queue, tenant, rowsMax);
  }

  /** The partitions for which a queue has timers. Reads all timers of the queue. */
  public List<String> timerPartitions(UUID tenant, String queue, int rowsMax) {
    Tx.Row<String> name = row -> Json.mapper().readValue(row.getString(1), String.class);
    return list("entries/timer_partitions", name, tenant, queue, rowsMax);
  }

  /** The timers of a queue that follow a time and a key, next due first, without payloads. */
  public List<Entry> nextTimers(EntryKey after, long afterMicros, int rowsMax) {
    return list(
        "entries/next_timers",
        Entry::of,
        after.tenant(),
        after.space(),
        afterMicros,
        after.key(),
        rowsMax);
  }

  /**
   * A tenant's schedules with at least {@code skipsMin} consecutive skips, without payloads. Scans
   * its other timers too.
   */
  public List<Entry> skippingSchedules(UUID tenant, int skipsMin, int rowsMax) {
    return list("entries/skipping_schedules", Entry::of, tenant, skipsMin, rowsMax);
  }

  /** The keys of a queue's schedules that follow a key. Reads the timers between them too. */
  public List<EntryKey> scheduleKeys(EntryKey after, int rowsMax) {
    Tx.Row<EntryKey> key =
        row -> new EntryKey(after.tenant(), after.kind(), after.space(), row.getString(1));
    return list("entries/schedule_keys", key, after.tenant(), after.space(), after.key(), rowsMax);
  }

  /**
   * Removes a tenant's entries of a kind, in many small commits; returns how many.
   *
   * @param prefix of their keys, in any space
   * @param belowVersion newer entries are kept
   * @param enough no further commit is begun after this many entries
   */
  public long removeAll(
      UUID tenant, EntryKey.Kind kind, String prefix, long belowVersion, long enough) {
    long removed = 0;
    var last = new EntryKey(tenant, kind, "", "");
    while (removed < enough) {
      var some =
          list(
              "entries/to_remove",
              Entry::of,
              tenant,
              kind.word(),
              last.space(),
              last.key(),
              prefix,
              belowVersion,
              Limits.ENTRY_REMOVALS_MAX);
      if (some.isEmpty()) {
        break;
      }
      transact(tenant, TransactionParticipant.removing(some));
      removed += some.size();
      last = some.getLast().key();
    }
    return removed;
  }

  private <T> List<T> list(String statement, Tx.Row<T> row, Object... parameters) {
    return calls.read(SQL, tx -> tx.list(statement, row, parameters));
  }

  public void measure(Meters meters) {
    for (var kind : EntryKey.Kind.values()) {
      String[] tags = {"kind", kind.word()};
      DoubleSupplier count = () -> sum(null, kind).entries();
      DoubleSupplier bytes = () -> sum(null, kind).bytes();
      meters.gauge(
          "queencell.entries",
          "Key-value pairs, pending timers, stream queries and stream state",
          count,
          tags);
      meters.gauge("queencell.entries.bytes", "Stored bytes of the entries", bytes, tags);
    }
    meters.gauge("queencell.entry.cache.bytes", "Entries in memory", this::cacheBytes);
  }
}
