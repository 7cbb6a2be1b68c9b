package dev.queencell.broker.writer.entries;

import dev.queencell.broker.store.Entry;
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
 * Holds, for each tenant, the earliest time at which one of its timers or expiring keys may be due.
 * These cost no other memory. The writer lowers that time when it stores an earlier entry; one
 * other thread sleeps until the earliest time of all, and then reads the due rows. Thread-safe.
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

  /** Brings a tenant's instant forward to that of a durable entry. */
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
   * Waits for the first instant, at most so long, and returns tenants whose instant has come. The
   * caller reads their rows, and names their next instants.
   *
   * <p>Up to half of the places go to the tenants that fell due last and have had no turn yet, so a
   * single timer does not wait behind thousands that were all set for midnight. The other places go
   * to the earliest. The order is by time, so this is no {@code FairQueue}.
   *
   * @param lateMicros how long due entries may gather
   */
  public synchronized List<UUID> take(int tenantsMax, long lateMicros, long waitMicrosMax)
      throws InterruptedException {
    long end = clock.now() + waitMicrosMax;
    for (long now = clock.now(); firstMicros() > now - lateMicros; now = clock.now()) {
      if (now >= end) {
        return List.of();
      }
      long untilDue = Math.min(end, firstMicros()) - now + lateMicros;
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
