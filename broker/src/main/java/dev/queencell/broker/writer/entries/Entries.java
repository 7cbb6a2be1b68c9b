package dev.queencell.broker.writer.entries;

import dev.queencell.broker.engine.EntrySum;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.journal.Snapshot;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.OpenCommit;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/**
 * The writer's store of keyed entries. A command first has its keys cached, by {@link
 * #knowsOrReads}, and then reads and changes them. A change goes to the cache and to the open
 * commit at once. Used by the writer thread, unless a method says otherwise.
 *
 * <p>Each change takes the next <em>version</em> from one counter. The commit stores its last one,
 * so that after a lost connection the next writer can tell whether that commit became durable.
 */
public final class Entries {
  /** The number and the stored bytes of each holder's entries; read from anywhere. */
  private final Map<Holder, EntrySum> sums = new ConcurrentHashMap<>();

  public final TimerDestinations timerDestinations;

  private final EntryCache cache;

  /** Numbers this run of the writer (its term), and is stored with a commit's last version. */
  private final long epoch;

  private final OpenCommit commit;
  private final WriterClock clock;
  private final Map<EntryKey.Kind, EntrySchedule> schedule = new EnumMap<>(EntryKey.Kind.class);

  /** The earliest due times that the open commit writes; scheduled once that commit is durable. */
  private final Map<Holder, Long> dueInCommit = new HashMap<>();

  /** By tenant, the version of the entry with its schedules' totals, if this term wrote it. */
  private final Map<UUID, Long> schedulesVersions = new HashMap<>();

  private long version; // The last one that was given.

  /** How far versions are ahead of the clock, to stay above those imported from another broker. */
  private long versionLead;

  /** The key of a total: one tenant's entries of a kind, or with a null tenant those of all. */
  private record Holder(UUID tenant, EntryKey.Kind kind) {}

  public Entries(
      long epoch,
      long versionLead,
      OpenCommit commit,
      WriterClock clock,
      EntryCache cache,
      TimerDestinations timerDestinations) {
    this.timerDestinations = timerDestinations;
    this.epoch = epoch;
    this.versionLead = versionLead;
    this.commit = commit;
    this.clock = clock;
    this.cache = cache;
    for (var kind : EntryKey.Kind.values()) {
      schedule.put(kind, new EntrySchedule(clock));
    }
  }

  /** Reads the sums and the last version, before the writer starts. Reads no entry. */
  public void load(Snapshot snapshot) throws SQLException {
    version = snapshot.lastEntryVersion();
    add(snapshot.entrySums());
  }

  /**
   * Drops a tenant's cached entries after its rows were imported or deleted outside the writer, and
   * takes its new sums. Does nothing and returns false while some of its keys are being read.
   */
  public boolean replace(UUID tenant, List<Snapshot.EntrySum> rows) {
    if (!cache.forget(tenant) || !timerDestinations.forget(tenant)) {
      return false;
    }
    for (var kind : EntryKey.Kind.values()) {
      var sum = sum(tenant, kind);
      if (sum.entries() != 0) {
        count(tenant, kind, new EntrySum(-sum.entries(), -sum.bytes()));
      }
    }
    schedulesVersions.remove(tenant);
    add(rows);
    return true;
  }

  private void add(List<Snapshot.EntrySum> rows) {
    for (var row : rows) {
      var kind = EntryKey.Kind.of(row.kind());
      count(row.tenant(), kind, new EntrySum(row.entries(), row.bytes()));
      if (fallsDue(kind)) {
        // The sums don't say when entries are due, so the schedule looks at once.
        schedule(kind).notAfter(row.tenant(), clock.now());
      }
    }
  }

  /** Whether entries of a kind are on a schedule: timers fire, and the others expire. */
  private static boolean fallsDue(EntryKey.Kind kind) {
    return kind == EntryKey.Kind.KV || kind == EntryKey.Kind.TIMER || kind == EntryKey.Kind.SQS;
  }

  /** Whether all keys are cached; if not, the command is resumed once they are. */
  public boolean knowsOrReads(List<EntryKey> keys, WriterCommand<?> command) {
    return cache.knowsOrReads(keys, command);
  }

  /**
   * As {@code knowsOrReads}, but needs no read while all of the tenant's SQS entries are cached.
   */
  public boolean knowsOrReadsSqs(List<EntryKey> keys, WriterCommand<?> command) {
    cache.inferAbsent(command.tenant, keys, sum(command.tenant, EntryKey.Kind.SQS).entries());
    return knowsOrReads(keys, command);
  }

  /** The entry of a key, or null. Only an entry of the key-value state comes with its value. */
  public Entry get(EntryKey key) {
    var stored = cache.get(key);
    return stored == null ? null : stored.on(commit.timeline());
  }

  /** Whether an entry that was read earlier is unchanged, and was not prolonged either. */
  public boolean isCurrent(Entry read) {
    var now = cache.get(read.key());
    return now != null
        && now.version() == read.version()
        && now.dueAtMicros() == read.dueAtMicros();
  }

  /** Creates or replaces the entry of a known key, with a new version. */
  public Entry put(EntryKey key, long dueAtMicros, String attributes, byte[] value) {
    var before = get(key);
    long now = commit.nowMicros();
    int bytes = Slice.utf8(key.key() + attributes).length() + value.length;
    long created = before == null ? now : before.createdAtMicros();
    markCommitWithNextVersion();
    var entry = new Entry(key, version, created, now, dueAtMicros, bytes, attributes, value);
    write(entry, before == null ? 1 : 0, before == null ? bytes : bytes - before.bytes());
    cache.put(key, entry);
    if (fallsDue(key.kind())) {
      dueInCommit.merge(new Holder(key.tenant(), key.kind()), dueAtMicros, Math::min);
    }
    return entry;
  }

  /** Gives an entry of the key-value state another expiry, and keeps its version. */
  public Entry prolong(Entry before, long dueAtMicros) {
    markCommitWithNextVersion();
    var entry =
        new Entry(
            before.key(),
            before.version(),
            before.createdAtMicros(),
            commit.nowMicros(),
            dueAtMicros,
            before.bytes(),
            before.attributes(),
            before.value());
    write(entry, /* moreEntries= */ 0, /* moreBytes= */ 0);
    cache.put(entry.key(), entry);
    dueInCommit.merge(new Holder(entry.key().tenant(), entry.key().kind()), dueAtMicros, Math::min);
    return entry;
  }

  public void remove(EntryKey key) {
    var before = get(key);
    if (before != null) {
      markCommitWithNextVersion();
      write(before.withoutValue(), /* moreEntries= */ -1, -before.bytes());
      cache.put(key, null);
    }
  }

  public long highestVersion() {
    return Math.max(version, commit.nowMicros() + versionLead);
  }

  /** Keeps all further versions above an imported one; returns the new lead, to be stored. */
  public long keepVersionsAbove(long foreign) {
    versionLead = Math.max(versionLead, foreign + 1 - commit.nowMicros());
    return versionLead;
  }

  /** Versions follow the time, so that they also rise after a restore and in another broker. */
  private void markCommitWithNextVersion() {
    version = Math.max(version + 1, commit.nowMicros() + versionLead);
    commit.rows().entries.mark(epoch, version);
  }

  /** Writes and counts a change: {@code moreEntries} is 1 to create, 0 to replace, -1 to delete. */
  private void write(Entry entry, int moreEntries, int moreBytes) {
    commit.rows().entries.add(entry, moreEntries, moreBytes);
    if (moreEntries >= 0) {
      commit.countDiskUse(entry.key().tenant(), entry.bytes());
    }
    count(entry.key().tenant(), entry.key().kind(), new EntrySum(moreEntries, moreBytes));
    if (entry.key().kind() == EntryKey.Kind.TIMER) {
      // A replaced timer may have named another partition.
      if (moreEntries <= 0) {
        timerDestinations.removed(entry.key());
      }
      if (moreEntries >= 0) {
        timerDestinations.added(entry.key(), entry.attributes());
      }
    } else if (entry.key().kind() == EntryKey.Kind.SCHEDULES) {
      schedulesVersions.compute(entry.key().tenant(), (_, _) -> moreEntries < 0 ? null : version);
    }
  }

  /** A number that changes with each run of a tenant's schedules. */
  public long schedulesVersion(UUID tenant) {
    return schedulesVersions.getOrDefault(tenant, 0L);
  }

  /** Trims the cache, and schedules the entries of the closed commit once that is durable. */
  public void scheduleAndTrim(Executor whenDurable) {
    if (!dueInCommit.isEmpty()) {
      dueInCommit.forEach((holder, micros) ->
          whenDurable.execute(() -> schedule(holder.kind).notAfter(holder.tenant, micros)));
      dueInCommit.clear();
    }
    cache.betweenCommits();
  }

  /** When each tenant's entries of a kind are next due; for any thread. */
  public EntrySchedule schedule(EntryKey.Kind kind) {
    return schedule.get(kind);
  }

  /** The cache's size when the last commit closed; for any thread. */
  public long cacheBytes() {
    return cache.bytesAtCommit;
  }

  private void count(UUID tenant, EntryKey.Kind kind, EntrySum more) {
    sums.merge(new Holder(tenant, kind), more, Entries::plus);
    sums.merge(new Holder(null, kind), more, Entries::plus);
  }

  private static EntrySum plus(EntrySum sum, EntrySum more) {
    long entries = sum.entries() + more.entries();
    return entries == 0 ? null : new EntrySum(entries, sum.bytes() + more.bytes());
  }

  /** Makes all tenants with timers due, and returns them. For any thread. */
  public List<UUID> wakeTimers() {
    var timer = EntryKey.Kind.TIMER;
    var woken = tenants().distinct().filter(tenant -> sum(tenant, timer).entries() > 0).toList();
    woken.forEach(tenant -> schedule(timer).notAfter(tenant, clock.now()));
    return woken;
  }

  /** The tenants that have entries, some of them more than once. For any thread. */
  public Stream<UUID> tenants() {
    return sums.keySet().stream().map(Holder::tenant).filter(Objects::nonNull);
  }

  /** The sum of one tenant; of all tenants for null. For any thread. */
  public EntrySum sum(UUID tenant, EntryKey.Kind kind) {
    return sums.getOrDefault(new Holder(tenant, kind), EntrySum.NONE);
  }
}
