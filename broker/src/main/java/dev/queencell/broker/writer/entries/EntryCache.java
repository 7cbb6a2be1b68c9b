package dev.queencell.broker.writer.entries;

import dev.queencell.broker.share.Payer;
import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.state.ColdReader;
import dev.queencell.platform.share.FairQueue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * An LRU cache of entries (key-value pairs, timers, stream state), and of keys that have no entry,
 * under one byte budget. The database rows are authoritative.
 *
 * <p>A command may read or change only cached keys. Missing keys are read on another thread, for
 * many commands at once. A read adds only keys that have been uncached since it began, so it never
 * brings a stale row. Keys are evicted only between commits.
 *
 * <p>A read brings the smallest values first, up to a bound. A command whose values were left out
 * gets a read of its own, in its tenant's turn. Commands that need more than that proceed one at a
 * time, so the cache exceeds its budget by the values of one such command at most.
 */
public final class EntryCache {

  /** Keys of a read that serves several commands. */
  private static final int READ_KEYS = 256;

  private static final long READ_BYTES = 1024 * 1024;

  /** Heap of a key's objects beside its texts and its value. */
  private static final int OVERHEAD_BYTES = 336;

  private final ColdReader reader;
  private final LongSupplier share;

  /** Least recently used first; null for an absent key. */
  private final Map<EntryKey, Entry> known = new LinkedHashMap<>(16, 0.75f, true);

  private final ArrayDeque<PendingRead> waiting = new ArrayDeque<>();

  /** The commands whose values are too many for one read. */
  private final FairQueue<UUID, PendingRead> large = new FairQueue<>(read -> read.command.tenant);

  /** All keys of the commands whose shared read is under way. */
  private final Set<EntryKey> sharedKeys = new HashSet<>();

  /** All keys of the command that is read alone. */
  private final Set<EntryKey> largeKeys = new HashSet<>();

  /** The keys of commands' first reads of their own, each with the number of its reads. */
  private final Map<EntryKey, Integer> leftOutKeys = new HashMap<>();

  /** Those of them that were here and have left: such a read may bring an outdated row of them. */
  private final Set<EntryKey> evictedKeys = new HashSet<>();

  /** For each tenant: how many of its entries of the kind {@code SQS} are here. */
  private final Map<UUID, Long> sqsEntries = new HashMap<>();

  private long bytes;
  volatile long bytesAtCommit;

  private record PendingRead(List<EntryKey> keys, WriterCommand<?> command) {}

  public EntryCache(ColdReader reader, LongSupplier share) {
    this.reader = reader;
    this.share = share;
  }

  /** Whether all keys are known; if not, the command is resumed once they are. */
  boolean knows(List<EntryKey> keys, WriterCommand<?> command) {
    boolean all = known.keySet().containsAll(keys);
    if (!all) {
      waiting.add(new PendingRead(keys, command));
    }
    return all;
  }

  /**
   * Takes keys of the kind {@code SQS} for absent, if all such entries of their tenant are here.
   * Nearly every deduplication id is new, and would cost a read.
   *
   * @param stored the number of the tenant's entries of that kind
   */
  void inferAbsent(UUID tenant, List<EntryKey> keys, long stored) {
    if (sqsEntries.getOrDefault(tenant, 0L) == stored) {
      for (var key : keys) {
        if (!known.containsKey(key)) {
          put(key, null);
        }
      }
    }
  }

  /** The entry of a known key; null when it has none. */
  Entry get(EntryKey key) {
    var entry = known.get(key);
    if (entry == null && !known.containsKey(key)) {
      throw new IllegalStateException("an entry is used that was not asked for");
    }
    return entry;
  }

  /** Remembers the entry of a key; null for none. */
  void put(EntryKey key, Entry entry) {
    var kept = entry == null || key.kind() == EntryKey.Kind.KV ? entry : entry.withoutValue();
    if (known.containsKey(key)) {
      count(key, known.remove(key), -1);
    }
    count(key, kept, 1);
    // The map and the entry share one copy of the key's texts.
    known.put(kept == null ? key : kept.key(), kept);
  }

  private void count(EntryKey key, Entry entry, long sign) {
    bytes += sign * weight(key, entry);
    if (entry != null && key.kind() == EntryKey.Kind.SQS) {
      sqsEntries.merge(key.tenant(), sign, (sum, more) -> sum + more == 0 ? null : sum + more);
    }
  }

  private static long weight(EntryKey key, Entry entry) {
    long chars =
        key.space().length()
            + key.key().length()
            + (entry == null ? 0L : entry.attributes().length());
    return OVERHEAD_BYTES
        + 2 * chars
        + (entry == null || entry.value() == null ? 0 : entry.value().length);
  }

  /** Starts the next reads and evicts down to the budget; call this as each commit closes. */
  void closed() {
    if (sharedKeys.isEmpty() && !waiting.isEmpty()) {
      readShared();
    }
    while (largeKeys.isEmpty() && !large.isEmpty()) {
      var next = large.poll(_ -> true);
      if (next.command.future.isDone()) {
        next.command.abandon();
      } else {
        largeKeys.addAll(next.keys);
        readAlone(next);
      }
    }
    if (bytes > share.getAsLong()) {
      trim();
    }
    bytesAtCommit = bytes;
  }

  private void trim() {
    var oldest = known.entrySet().iterator();
    while (bytes > share.getAsLong() && oldest.hasNext()) {
      var next = oldest.next();
      var key = next.getKey();
      if (!sharedKeys.contains(key) && !largeKeys.contains(key)) {
        if (leftOutKeys.containsKey(key)) {
          evictedKeys.add(key);
        }
        count(key, next.getValue(), -1);
        oldest.remove();
      }
    }
  }

  /** Forgets the keys of a tenant that is shut; false while a read may bring outdated ones. */
  boolean forget(UUID tenant) {
    var reading = Stream.of(sharedKeys, largeKeys, leftOutKeys.keySet()).flatMap(Set::stream);
    if (reading.anyMatch(key -> key.tenant().equals(tenant))) {
      return false;
    }
    for (var key : known.keySet().stream().filter(one -> one.tenant().equals(tenant)).toList()) {
      count(key, known.remove(key), -1);
    }
    return true;
  }

  private void readShared() {
    var served = new ArrayList<PendingRead>();
    while (!waiting.isEmpty()
        && (served.isEmpty() || sharedKeys.size() + waiting.peek().keys.size() <= READ_KEYS)) {
      served.add(waiting.remove());
      sharedKeys.addAll(served.getLast().keys);
    }
    read(
        Payer.BROKER_ITSELF,
        sharedKeys,
        Set.of(),
        () -> {
          for (var read : served) {
            if (known.keySet().containsAll(read.keys)) {
              read.command.resume();
            } else {
              readLeftOut(read);
            }
          }
          sharedKeys.clear();
        });
  }

  private void readLeftOut(PendingRead read) {
    var keys = read.keys.stream().filter(key -> !known.containsKey(key)).distinct().toList();
    keys.forEach(key -> leftOutKeys.merge(key, 1, Integer::sum));
    read(
        read.command.tenant,
        keys,
        evictedKeys,
        () -> {
          keys.forEach(
              key -> leftOutKeys.compute(key, (_, reads) -> reads == 1 ? null : reads - 1));
          evictedKeys.retainAll(leftOutKeys.keySet());
          if (known.keySet().containsAll(read.keys)) {
            read.command.resumeInTime();
          } else {
            large.add(read);
          }
        });
  }

  /** Reads on until a command has all its values, or its request has timed out. */
  private void readAlone(PendingRead read) {
    read(
        read.command.tenant,
        largeKeys,
        Set.of(),
        () -> {
          if (read.command.future.isDone() || known.keySet().containsAll(largeKeys)) {
            read.command.resumeInTime();
            largeKeys.clear();
          } else {
            readAlone(read);
          }
        });
  }

  /**
   * Reads those of some keys that are unknown. A key whose value is left out stays unknown.
   *
   * @param outdated the keys whose rows are ignored when they come
   */
  private void read(UUID payer, Collection<EntryKey> keys, Set<EntryKey> outdated, Runnable then) {
    var unknown = keys.stream().filter(key -> !known.containsKey(key)).toList();
    reader.askInSteps(
        payer,
        stored -> stored.entries(unknown, READ_BYTES),
        found -> found.stream().filter(row -> row.value() != null).mapToLong(Entry::bytes).sum(),
        found -> {
          var rows = new HashMap<EntryKey, Entry>();
          found.forEach(entry -> rows.put(entry.key(), entry));
          for (var key : unknown) {
            var row = rows.get(key);
            boolean isWhole = row == null || row.value() != null || key.kind() != EntryKey.Kind.KV;
            if (isWhole && !known.containsKey(key) && !outdated.contains(key)) {
              put(key, row);
            }
          }
          then.run();
        });
  }
}
