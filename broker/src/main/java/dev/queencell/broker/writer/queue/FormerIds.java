package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import java.util.Arrays;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Maps the partition ids that a tenant had on a former broker to its present ones, so that clients
 * can still use the old ids after a move. The map is loaded and unloaded with its tenant, and
 * counts as its heap. For the writer's thread; {@link #of} for any thread.
 */
public final class FormerIds {
  /** No row of former ids lasts longer, so a map is forgotten this long after its load. */
  private static final long KEPT_NANOS = TimeUnit.DAYS.toNanos(7);

  private final WriterClock clock;
  private final MemoryAccounting accounting;
  private final Map<UUID, Kept> byTenant = new ConcurrentHashMap<>();

  /** A tenant's id map, or null while the tenant is unloaded, with the wakeup that ends it. */
  private record Kept(Table table, Wakeups.Wakeup<Runnable> expiry) {}

  /** One tenant's former and present ids, as a sorted array; immutable once the writer has it. */
  public static final class Table {
    /** The numbers of an id: former queue and partition, present queue and partition. */
    private static final int NUMBERS = 4;

    public static final int ID_BYTES = NUMBERS * Long.BYTES;

    private static final Table EMPTY = new Table();

    private long[] numbers = {};
    private int count;

    /** Adds an id; former ids ascend. */
    public void add(PartitionId former, PartitionId present) {
      int at = NUMBERS * count++;
      if (at == numbers.length) {
        numbers = Arrays.copyOf(numbers, NUMBERS * (count + count / 8));
      }
      numbers[at] = former.queue();
      numbers[at + 1] = former.partition();
      numbers[at + 2] = present.queue();
      numbers[at + 3] = present.partition();
    }

    /** The present id for a former one, by binary search; any other id, or null, stays as it is. */
    public PartitionId present(PartitionId named) {
      int low = 0;
      int high = named == null ? 0 : count;
      while (low < high) {
        int middle = (low + high) >>> 1;
        int at = NUMBERS * middle;
        int order = Long.compare(numbers[at], named.queue());
        order = order != 0 ? order : Long.compare(numbers[at + 1], named.partition());
        if (order == 0) {
          return new PartitionId(numbers[at + 2], numbers[at + 3]);
        } else if (order < 0) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return named;
    }

    private long heapBytes() {
      return (long) numbers.length * Long.BYTES;
    }
  }

  public FormerIds(WriterClock clock, MemoryAccounting accounting) {
    this.clock = clock;
    this.accounting = accounting;
  }

  /** Keeps the ids of a tenant that is being loaded; null for none. */
  public void load(UUID tenant, Table table) {
    unload(tenant); // Refunds the heap of an earlier table.
    Kept before;
    if (table == null) {
      before = byTenant.remove(tenant);
    } else {
      accounting.charge(tenant, table.heapBytes());
      var expiry = clock.at(clock.nanoTime() + KEPT_NANOS, () -> load(tenant, null));
      before = byTenant.put(tenant, new Kept(table, expiry));
    }
    if (before != null) {
      before.expiry.cancel(); // It would forget the new table too early.
    }
  }

  /** Frees a tenant's ids. A marker stays, which tells other threads that it has some. */
  public void unload(UUID tenant) {
    var kept = byTenant.get(tenant);
    if (kept != null && kept.table != null) {
      accounting.charge(tenant, -kept.table.heapBytes());
      byTenant.put(tenant, new Kept(null, kept.expiry));
    }
  }

  /** A tenant's ids, empty if it has none; null if they have been unloaded with the tenant. */
  public Table of(UUID tenant) {
    var kept = byTenant.isEmpty() ? null : byTenant.get(tenant);
    return kept == null ? Table.EMPTY : kept.table;
  }

  /** The same as {@link Table#present}, for a command, whose tenant the writer has loaded. */
  public PartitionId present(UUID tenant, PartitionId named) {
    var table = of(tenant);
    return table == null ? named : table.present(named);
  }
}
