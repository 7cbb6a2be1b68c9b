package dev.queencell.broker.writer.entries;

import dev.queencell.broker.share.Payer;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.ColdReader;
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
 * An LRU cache of entries, and of keys that have no entry, under one byte budget. A key in the
 * cache is <em>known</em>, and a command may read or change only known keys. Used by the writer
 * thread.
 *
 * <p>A command with unknown keys waits while another thread reads them. One read brings about
 * {@link #READ_BYTES_MAX} of values, smallest first, and leaves the other keys unknown. So that one
 * tenant's large values delay no other tenant, a command goes through up to three stages, and is
 * resumed as soon as all its keys are known:
 *
 * <ol>
 *   <li>A <em>shared read</em> serves many commands of any tenants. One runs at a time, and most
 *       commands need no more.
 *   <li>A <em>follow-up read</em> fetches what one command still lacks, in its tenant's turn. Many
 *       may be under way.
 *   <li>A <em>large read</em> is repeated until one command has all its values. One runs at a time,
 *       so the cache exceeds its budget by the values of one such command at most.
 * </ol>
 *
 * <p>A read must not bring back an old row. That could happen if, during the read, its key became
 * known in another way, was changed, and was evicted. So a read never replaces a known key, and the
 * keys of a shared or large read are not evicted. Follow-up reads are too many to pin their keys;
 * they ignore the row of a key that was evicted meanwhile.
 */
public final class EntryCache {
  /** A shared read takes no further command whose keys would exceed this number. */
  private static final int SHARED_READ_KEYS_MAX = 256;

  private static final long READ_BYTES_MAX = 1024 * 1024;

  /** Heap of a key's objects beside its texts and its value. */
  private static final int OVERHEAD_BYTES = 336;

  private final ColdReader reader;
  private final LongSupplier budgetBytes;

  /** Least recently used first; null for an absent key. */
  private final Map<EntryKey, Entry> known = new LinkedHashMap<>(16, 0.75f, true);

  private final ArrayDeque<WaitingCommand> awaitingSharedRead = new ArrayDeque<>();

  /** The commands that still lack values after their follow-up read; tenants take turns. */
  private final FairQueue<UUID, WaitingCommand> awaitingLargeRead =
      new FairQueue<>(read -> read.command.tenant);

  /** All keys of the commands in the shared read; empty while none is under way. */
  private final Set<EntryKey> sharedReadKeys = new HashSet<>();

  /** All keys of the command in the large read; empty while none is under way. */
  private final Set<EntryKey> largeReadKeys = new HashSet<>();

  /** For each key, how many follow-up reads of it are under way. */
  private final Map<EntryKey, Integer> followUpReadsByKey = new HashMap<>();

  /** The keys that were evicted during a follow-up read of them, whose row may so be outdated. */
  private final Set<EntryKey> evictedDuringFollowUp = new HashSet<>();

  /** For each tenant, the number of its cached SQS deduplication ids; see {@link #inferAbsent}. */
  private final Map<UUID, Long> sqsEntries = new HashMap<>();

  private long bytes;

  /** The cache's size when the last commit closed; for any thread. */
  volatile long bytesAtCommit;

  private record WaitingCommand(List<EntryKey> keys, WriterCommand<?> command) {}

  public EntryCache(ColdReader reader, LongSupplier budgetBytes) {
    this.reader = reader;
    this.budgetBytes = budgetBytes;
  }

  boolean knowsOrReads(List<EntryKey> keys, WriterCommand<?> command) {
    boolean all = known.keySet().containsAll(keys);
    if (!all) {
      awaitingSharedRead.add(new WaitingCommand(keys, command));
    }
    return all;
  }

  /**
   * Makes unknown SQS deduplication ids known as absent, without a read, if the cache has all
   * {@code stored} ids of their tenant. Nearly every id is new, and would otherwise cost a read.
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

  void put(EntryKey key, Entry entry) {
    // Only key-value state is cached with its value.
    var kept = entry == null || key.kind() == EntryKey.Kind.KV ? entry : entry.withoutValue();
    if (known.containsKey(key)) {
      count(key, known.remove(key), -1);
    }
    count(key, kept, 1);
    // The map and the entry share one copy of the key's texts.
    known.put(kept == null ? key : kept.key(), kept);
  }

  /** Adds (1) or subtracts (-1) a cached key, and its entry or null, in the cache's totals. */
  private void count(EntryKey key, Entry entry, long sign) {
    bytes += sign * heapBytes(key, entry);
    if (entry != null && key.kind() == EntryKey.Kind.SQS) {
      sqsEntries.merge(key.tenant(), sign, (sum, more) -> sum + more == 0 ? null : sum + more);
    }
  }

  private static long heapBytes(EntryKey key, Entry entry) {
    long attributeChars = entry == null ? 0 : entry.attributes().length();
    long chars = attributeChars + key.space().length() + key.key().length();
    long valueBytes = entry == null || entry.value() == null ? 0 : entry.value().length;
    return OVERHEAD_BYTES + 2 * chars + valueBytes;
  }

  /** Starts the next reads and evicts down to the budget; call this as each commit closes. */
  void betweenCommits() {
    if (sharedReadKeys.isEmpty() && !awaitingSharedRead.isEmpty()) {
      readShared();
    }
    while (largeReadKeys.isEmpty() && !awaitingLargeRead.isEmpty()) {
      var next = awaitingLargeRead.poll(_ -> true);
      if (next.command.hasTimedOut()) {
        next.command.abandon();
      } else {
        largeReadKeys.addAll(next.keys);
        readLarge(next);
      }
    }
    if (bytes > budgetBytes.getAsLong()) {
      trim();
    }
    bytesAtCommit = bytes;
  }

  /** Evicts the least recently used keys down to the budget, but for those that a read pins. */
  private void trim() {
    var oldest = known.entrySet().iterator();
    while (bytes > budgetBytes.getAsLong() && oldest.hasNext()) {
      var next = oldest.next();
      var key = next.getKey();
      if (!sharedReadKeys.contains(key) && !largeReadKeys.contains(key)) {
        if (followUpReadsByKey.containsKey(key)) {
          evictedDuringFollowUp.add(key);
        }
        count(key, next.getValue(), -1);
        oldest.remove();
      }
    }
  }

  /**
   * Drops a tenant's keys, because its rows were imported or deleted outside the writer. Does
   * nothing and returns false while some of them are being read, since that read may bring old
   * rows.
   */
  boolean forget(UUID tenant) {
    var reading =
        Stream.of(sharedReadKeys, largeReadKeys, followUpReadsByKey.keySet()).flatMap(Set::stream);
    if (reading.anyMatch(key -> key.tenant().equals(tenant))) {
      return false;
    }
    for (var key : known.keySet().stream().filter(one -> one.tenant().equals(tenant)).toList()) {
      count(key, known.remove(key), -1);
    }
    return true;
  }

  private void readShared() {
    var served = new ArrayList<WaitingCommand>();
    while (!awaitingSharedRead.isEmpty()
        && (served.isEmpty()
            || sharedReadKeys.size() + awaitingSharedRead.peek().keys.size()
                <= SHARED_READ_KEYS_MAX)) {
      served.add(awaitingSharedRead.remove());
      sharedReadKeys.addAll(served.getLast().keys);
    }
    read(
        Payer.BROKER_ITSELF, // It serves many tenants, so it takes no tenant's turn.
        sharedReadKeys,
        Set.of(),
        () -> {
          for (var read : served) {
            if (known.keySet().containsAll(read.keys)) {
              read.command.resume();
            } else {
              readFollowUp(read);
            }
          }
          sharedReadKeys.clear();
        });
  }

  private void readFollowUp(WaitingCommand read) {
    var keys = read.keys.stream().filter(key -> !known.containsKey(key)).distinct().toList();
    keys.forEach(key -> followUpReadsByKey.merge(key, 1, Integer::sum));
    read(
        read.command.tenant,
        keys,
        evictedDuringFollowUp,
        () -> {
          keys.forEach(
              key -> followUpReadsByKey.compute(key, (_, reads) -> reads == 1 ? null : reads - 1));
          evictedDuringFollowUp.retainAll(followUpReadsByKey.keySet());
          if (known.keySet().containsAll(read.keys)) {
            read.command.resumeUnlessTimedOut();
          } else {
            awaitingLargeRead.add(read);
          }
        });
  }

  /** Repeats a read until a command has all its values, or its request has timed out. */
  private void readLarge(WaitingCommand read) {
    read(
        read.command.tenant,
        largeReadKeys,
        Set.of(),
        () -> {
          if (read.command.hasTimedOut() || known.keySet().containsAll(largeReadKeys)) {
            read.command.resumeUnlessTimedOut();
            largeReadKeys.clear();
          } else {
            readLarge(read);
          }
        });
  }

  /**
   * Reads those of some keys that are unknown, and then runs a task on the writer thread. A key
   * whose value did not fit the read stays unknown.
   *
   * @param payer the tenant whose turn on the reader thread this takes
   * @param ignored the keys that stay unknown if they are in this set when the read returns
   */
  private void read(UUID payer, Collection<EntryKey> keys, Set<EntryKey> ignored, Runnable then) {
    var unknown = keys.stream().filter(key -> !known.containsKey(key)).toList();
    reader.askInSteps(
        payer,
        stored -> stored.entries(unknown, READ_BYTES_MAX),
        found -> found.stream().filter(row -> row.value() != null).mapToLong(Entry::bytes).sum(),
        found -> {
          var rows = new HashMap<EntryKey, Entry>();
          found.forEach(entry -> rows.put(entry.key(), entry));
          for (var key : unknown) {
            var row = rows.get(key);
            boolean lacksValue =
                row != null && row.value() == null && key.kind() == EntryKey.Kind.KV;
            if (!lacksValue && !known.containsKey(key) && !ignored.contains(key)) {
              put(key, row);
            }
          }
          then.run();
        });
  }
}
