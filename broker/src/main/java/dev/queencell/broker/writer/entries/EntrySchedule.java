package dev.queencell.broker.writer.entries;

import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.writer.clock.WriterClock;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Holds, for each tenant, the earliest time at which one of its timers or expiring keys may be due;
 * the entries themselves stay in the database. The writer lowers that time when it stores an
 * earlier entry. One other thread {@linkplain #take takes} due tenants off the schedule, handles
 * some of their rows (a <em>turn</em>), and puts them back {@link #again}. Thread-safe.
 */
public final class EntrySchedule {
  /** A tenant's next due time, and whether it still had due entries after its last turn. */
  private record Slot(long atMicros, UUID tenant, boolean leftBehind) {}

  private static final UUID LAST_TENANT = new UUID(Long.MAX_VALUE, Long.MAX_VALUE);

  private final WriterClock clock;
  private final Map<UUID, Slot> byTenant = new HashMap<>();
  private final NavigableSet<Slot> byTime =
      new TreeSet<>(Comparator.comparingLong(Slot::atMicros).thenComparing(Slot::tenant));

  EntrySchedule(WriterClock clock) {
    this.clock = clock;
  }

  /** Makes a tenant due by a time. The entry must be durable, or a turn could miss it. */
  synchronized void notAfter(UUID tenant, long micros) {
    bringForward(tenant, micros, false);
  }

  /** Sets the next instant of a tenant that {@code take} returned, after its turn. */
  public synchronized void again(UUID tenant, long micros) {
    bringForward(tenant, micros, micros <= clock.now());
  }

  private void bringForward(UUID tenant, long micros, boolean leftBehind) {
    var before = byTenant.get(tenant);
    if (micros >= (before == null ? Entry.NEVER : before.atMicros)) {
      return;
    }
    if (before != null) {
      byTime.remove(before);
    }
    var slot = new Slot(micros, tenant, leftBehind);
    byTenant.put(tenant, slot);
    byTime.add(slot);
    if (byTime.first().equals(slot)) {
      notifyAll();
    }
  }

  /** The first of the instants; {@link Entry#NEVER} without one. */
  public synchronized long firstMicros() {
    return byTime.isEmpty() ? Entry.NEVER : byTime.first().atMicros;
  }

  /**
   * Waits at most {@code waitMicrosMax} until the first instant is {@code lateMicros} past, so that
   * due entries gather. Then removes due tenants, which the caller must put back, and returns them.
   *
   * <p>Up to half of the places go to the tenants that fell due last and have had no turn yet, so a
   * single timer does not wait behind thousands that were all set for midnight. The other places go
   * to the earliest. The order is by time, so this is no {@code FairQueue}.
   */
  public synchronized List<UUID> take(int tenantsMax, long lateMicros, long waitMicrosMax)
      throws InterruptedException {
    long end = clock.now() + waitMicrosMax;
    for (long now = clock.now(); firstMicros() > now - lateMicros; now = clock.now()) {
      if (now >= end) {
        return List.of();
      }
      long untilDue = Math.min(end, firstMicros()) - now + lateMicros; // The min avoids overflow.
      TimeUnit.MICROSECONDS.timedWait(this, Math.min(end - now, untilDue));
    }
    var due = byTime.headSet(new Slot(clock.now(), LAST_TENANT, false), true);
    var newest = due.reversed().stream().filter(slot -> !slot.leftBehind).limit(tenantsMax / 2);
    var taken = Stream.concat(newest, due.stream()).distinct().limit(tenantsMax).toList();
    for (var slot : taken) {
      byTime.remove(slot);
      byTenant.remove(slot.tenant);
    }
    return taken.stream().map(Slot::tenant).toList();
  }
}
