package dev.queencell.broker.writer.entries;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.share.HeapPlan;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.journal.Storage.TimerName;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Caches the names of the queues and partitions that pending <em>timers</em> (scheduled messages)
 * will push to. A plan's limits on queues and partitions never refuse a timer that fires, so {@code
 * CapCheck} counts these names in advance. Otherwise a tenant could exceed its plan with timers.
 *
 * <p>A set of names is read in pages when a command first asks for it. A new timer adds its name at
 * once. A removed timer's name stays, since another timer may share it; the set is then
 * <em>stale</em>. Before it refuses a command, the check rereads a stale set, at a limited rate.
 */
public final class TimerDestinations {
  private static final int NAME_BYTES = 80;

  private static final long NAMES_MAX = HeapPlan.NAME_CACHE_BYTES / NAME_BYTES; // For all tenants.

  private static final int SET_WEIGHT = 8; // An empty set takes the heap of so many names.

  private static final int PAGE_ROWS = 2_000;

  /** Each full page of a read delays the next read of the same names by this time. */
  private static final long PAGE_BACKOFF_MICROS = 200_000;

  private final ColdReader reader;
  private final WriterClock clock;

  private final Map<Scope, Names> cached = new LinkedHashMap<>(16, 0.75f, true); // In LRU order.

  private long weight; // The cached names, plus SET_WEIGHT for each set.

  /** A cache key: the partition names of a queue, or for a null queue a tenant's queue names. */
  private record Scope(UUID tenant, String queue) {}

  public TimerDestinations(ColdReader reader, WriterClock clock) {
    this.reader = reader;
    this.clock = clock;
  }

  /**
   * Returns the names of the partitions that a queue's timers push to, or for a null queue the
   * names of the queues that have timers. Returns null while they are read, and then resumes the
   * command.
   */
  public Names of(WriterCommand<?> command, String queue) {
    var scope = new Scope(command.tenant, queue);
    var names = cached.get(scope);
    if (names == null) {
      names = new Names(scope);
      cached.put(scope, names);
      weight += SET_WEIGHT;
    } else if (!names.isReading()) {
      return names;
    }
    names.await(command);
    return null;
  }

  public long heapBytes() {
    return weight * NAME_BYTES;
  }

  void added(EntryKey timer, String attributes) {
    var queue = timer.space();
    var queues = cached.get(new Scope(timer.tenant(), null));
    if (queues != null) {
      queues.add(queue);
    }
    var partitions = cached.get(new Scope(timer.tenant(), queue));
    if (partitions != null) {
      partitions.add(Json.mapper().readTree(attributes).path("partition").asString());
    }
    trim();
  }

  void removed(EntryKey timer) {
    markStale(new Scope(timer.tenant(), null));
    markStale(new Scope(timer.tenant(), timer.space()));
  }

  private void markStale(Scope scope) {
    var names = cached.get(scope);
    if (names != null) {
      names.isStale = true;
    }
  }

  /** Forgets a tenant whose rows were imported or deleted; false while its names are being read. */
  boolean forget(UUID tenant) {
    var own = cached.values().stream().filter(names -> names.scope.tenant.equals(tenant)).toList();
    if (own.stream().anyMatch(Names::isReading)) {
      return false;
    }
    own.forEach(names -> weight -= SET_WEIGHT + cached.remove(names.scope).size());
    return true;
  }

  private long nowMicros() {
    return clock.now();
  }

  private void readPage(Names names, String afterKey) {
    var scope = names.scope;
    reader.ask(
        scope.tenant,
        stored -> stored.timerNames(scope.tenant, scope.queue, afterKey, PAGE_ROWS),
        names::addPage);
  }

  private void trim() {
    for (var oldest = cached.values().iterator(); weight > NAMES_MAX && oldest.hasNext(); ) {
      var names = oldest.next();
      if (!names.isReading()) {
        weight -= SET_WEIGHT + names.size();
        oldest.remove();
      }
    }
  }

  /** One set of names. It keeps hashes, so that long names take no more memory than short ones. */
  public final class Names {
    private final Scope scope;
    private final List<WriterCommand<?>> waiting = new ArrayList<>(0);
    private Set<TransactionKey> hashes = new HashSet<>(); // The type only serves as a hash.
    private boolean isStale;
    private long readAtMicros; // When the last read ended.
    private int fullPages; // Of the last read; the more it cost, the later the next one.

    private Names(Scope scope) {
      this.scope = scope;
    }

    public int size() {
      return hashes.size();
    }

    public boolean lacks(String name) {
      return hashes.isEmpty() || !hashes.contains(TransactionKey.of(Slice.utf8(name)));
    }

    /** Rereads stale names, unless that was done too recently; true if the command must wait. */
    public boolean rereadsIfStale(WriterCommand<?> command) {
      boolean isDue =
          isStale
              && readAtMicros < command.awaitedTimersAtMicros()
              && nowMicros() >= readAtMicros + fullPages * PAGE_BACKOFF_MICROS;
      if (isDue) {
        await(command);
      }
      return isDue;
    }

    private boolean isReading() {
      return !waiting.isEmpty();
    }

    private void add(String name) {
      // One set must not displace all others. Further names escape the limits of the plan.
      if (size() < NAMES_MAX / 2 && hashes.add(TransactionKey.of(Slice.utf8(name)))) {
        weight++;
      }
    }

    /** Makes a command wait for a read of all names; the first to wait starts that read. */
    private void await(WriterCommand<?> command) {
      command.noteWaitForTimers(nowMicros());
      if (!isReading()) {
        weight -= size();
        hashes = new HashSet<>();
        isStale = false;
        fullPages = 0;
        readPage(this, "");
      }
      waiting.add(command);
    }

    private void addPage(List<TimerName> page) {
      page.forEach(row -> add(row.name()));
      trim();
      if (page.size() == PAGE_ROWS) {
        fullPages++;
        readPage(this, page.getLast().key());
      } else {
        readAtMicros = nowMicros();
        var resumed = List.copyOf(waiting);
        waiting.clear();
        resumed.forEach(WriterCommand::resumeUnlessTimedOut);
      }
    }
  }
}
