package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EntrySum;
import dev.queencell.broker.store.EntryKey;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** How many entries each tenant has of each kind, and their stored bytes. Thread-safe. */
final class EntrySums {

  private final Map<Holder, EntrySum> sums = new ConcurrentHashMap<>();

  /** A tenant's entries of a kind; without a tenant, everybody's. */
  private record Holder(UUID tenant, EntryKey.Kind kind) {}

  void add(UUID tenant, EntryKey.Kind kind, EntrySum more) {
    sums.merge(new Holder(tenant, kind), more, EntrySums::plus);
    sums.merge(new Holder(null, kind), more, EntrySums::plus);
  }

  private static EntrySum plus(EntrySum sum, EntrySum more) {
    long entries = sum.entries() + more.entries();
    return entries == 0 ? null : new EntrySum(entries, sum.bytes() + more.bytes());
  }

  /** The tenants that have entries, some of them more than once. */
  Stream<UUID> tenants() {
    return sums.keySet().stream().map(Holder::tenant).filter(Objects::nonNull);
  }

  /** The sum of one tenant; of all tenants for null. */
  EntrySum of(UUID tenant, EntryKey.Kind kind) {
    return sums.getOrDefault(new Holder(tenant, kind), EntrySum.NONE);
  }
}
