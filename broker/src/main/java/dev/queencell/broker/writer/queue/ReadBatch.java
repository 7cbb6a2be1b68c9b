package dev.queencell.broker.writer.queue;

import dev.queencell.broker.storage.journal.Storage;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Combines a tenant's small database reads of one kind, requested during one pass of the writer,
 * into one statement and one turn of the {@link ColdReader} per {@link #READS_MAX}. A read that is
 * the only one, or that the combined statement can't serve, runs by itself. Used by the writer's
 * thread.
 */
public final class ReadBatch<K, V> {
  public static final int READS_MAX = 256;

  /** The combined database query for a batch of keys. It runs on the reader's thread. */
  public interface Query<K, V> {
    /** One result for each key; empty for a key that needs a read of its own. */
    List<Optional<V>> read(Storage.Reader stored, UUID tenant, List<K> keys) throws SQLException;
  }

  private record Read<K, V>(K key, Consumer<V> then, Runnable alone) {}

  private final Query<K, V> query;
  private final ToLongFunction<V> bytesOf; // A result's heap, by which reads are throttled.
  private final Map<UUID, List<Read<K, V>>> byTenant = new LinkedHashMap<>();

  ReadBatch(Query<K, V> query, ToLongFunction<V> bytesOf) {
    this.query = query;
    this.bytesOf = bytesOf;
  }

  /** Later runs {@code then} with the result, or {@code alone}, which starts a single read. */
  public void add(UUID tenant, K key, Consumer<V> then, Runnable alone) {
    byTenant.computeIfAbsent(tenant, _ -> new ArrayList<>()).add(new Read<>(key, then, alone));
  }

  boolean has(UUID tenant) {
    return byTenant.containsKey(tenant);
  }

  void start(ColdReader reader) {
    if (!byTenant.isEmpty()) {
      byTenant.forEach((tenant, reads) -> {
        for (int from = 0; from < reads.size(); from += READS_MAX) {
          start(reader, tenant, reads.subList(from, Math.min(reads.size(), from + READS_MAX)));
        }
      });
      byTenant.clear();
    }
  }

  private void start(ColdReader reader, UUID tenant, List<Read<K, V>> reads) {
    if (reads.size() == 1) {
      reads.getFirst().alone.run();
      return;
    }
    reader.askInSteps(
        tenant,
        stored -> query.read(stored, tenant, reads.stream().map(Read::key).toList()),
        results -> results.stream().flatMap(Optional::stream).mapToLong(bytesOf).sum(),
        results -> {
          for (int i = 0; i < reads.size(); i++) {
            results.get(i).ifPresentOrElse(reads.get(i).then, reads.get(i).alone);
          }
        });
  }
}
