package dev.queencell.broker.writer.entries;

import dev.queencell.broker.share.Payer;
import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.writer.state.ColdReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;

/**
 * The entries that the writer knows, and the keys that it knows to be absent, under one byte
 * budget. The rows are the truth.
 *
 * <p>A work may look at or change only keys that are known here. Unknown keys are read beside the
 * writer, for many works at once; nobody can change such a key meanwhile, so a read never brings an
 * outdated row. Keys leave only between commits.
 */
public final class EntryCache {

  /** Keys of a read that serves several works. */
  private static final int READ_KEYS = 256;

  /** Heap of a key's objects beside its texts and its value. */
  private static final int OVERHEAD_BYTES = 336;

  private final ColdReader reader;
  private final LongSupplier share;

  /** Least recently used first; null for an absent key. */
  private final Map<EntryKey, Entry> known = new LinkedHashMap<>(16, 0.75f, true);

  private final ArrayDeque<PendingRead> waiting = new ArrayDeque<>();

  /** All keys of the works whose read is under way. */
  private final Set<EntryKey> pinned = new HashSet<>();

  /** For each tenant: how many of its entries of the kind {@code SQS} are here. */
  private final Map<UUID, Long> sqsEntries = new HashMap<>();

  private long bytes;
  private volatile long bytesAtCommit;

  private record PendingRead(List<EntryKey> keys, Runnable then) {}

  public EntryCache(ColdReader reader, LongSupplier share) {
    this.reader = reader;
    this.share = share;
  }

  /** Whether all keys are known; if not, they are when {@code then} runs. */
  boolean knows(List<EntryKey> keys, Runnable then) {
    boolean all = known.keySet().containsAll(keys);
    if (!all) {
      waiting.add(new PendingRead(keys, then));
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
        // A read under way would overwrite what is changed meanwhile.
        if (!known.containsKey(key) && !pinned.contains(key)) {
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

  /** Starts the next read and evicts down to the budget; call this after each commit. */
  void committed() {
    if (pinned.isEmpty() && !waiting.isEmpty()) {
      startRead();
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
      if (!pinned.contains(next.getKey())) {
        count(next.getKey(), next.getValue(), -1);
        oldest.remove();
      }
    }
  }

  /** Forgets the keys of a tenant that is shut; false while a read may bring outdated ones. */
  boolean forget(UUID tenant) {
    if (pinned.stream().anyMatch(key -> key.tenant().equals(tenant))) {
      return false;
    }
    for (var key : known.keySet().stream().filter(one -> one.tenant().equals(tenant)).toList()) {
      count(key, known.remove(key), -1);
    }
    return true;
  }

  private void startRead() {
    var served = new ArrayList<PendingRead>();
    while (!waiting.isEmpty()
        && (served.isEmpty() || pinned.size() + waiting.peek().keys().size() <= READ_KEYS)) {
      served.add(waiting.remove());
      pinned.addAll(served.getLast().keys());
    }
    var unknown = pinned.stream().filter(key -> !known.containsKey(key)).toList();
    reader.ask(
        Payer.HOUSE,
        stored -> stored.entries(unknown),
        found -> {
          unknown.forEach(key -> put(key, null));
          found.forEach(entry -> put(entry.key(), entry));
          served.forEach(read -> read.then().run());
          pinned.clear();
        });
  }

  /** As of the last commit; read from anywhere. */
  long bytes() {
    return bytesAtCommit;
  }
}
