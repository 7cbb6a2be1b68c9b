package dev.queencell.broker.writer;

import dev.queencell.broker.store.Entry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * For each tenant the earliest instant at which an entry of one kind may be due. Pending timers and
 * expiries cost no other memory. The writer brings an instant forward; one other thread waits for
 * the first one and reads the due rows. Thread-safe.
 */
final class NextDue {
  private record Look(long atMicros, UUID tenant) {}

  private final MessageClock clock;
  private final Map<UUID, Look> byTenant = new HashMap<>();
  private final NavigableSet<Look> byTime =
      new TreeSet<>(Comparator.comparingLong(Look::atMicros).thenComparing(Look::tenant));

  NextDue(MessageClock clock) {
    this.clock = clock;
  }

  /** A durable entry of a tenant may be due at this instant. */
  synchronized void notAfter(UUID tenant, long micros) {
    var before = byTenant.get(tenant);
    if (micros >= (before == null ? Entry.NEVER : before.atMicros)) {
      return;
    }
    if (before != null) {
      byTime.remove(before);
    }
    var look = new Look(micros, tenant);
    byTenant.put(tenant, look);
    byTime.add(look);
    if (byTime.first().equals(look)) {
      notifyAll();
    }
  }

  /** The first of the instants; {@link Entry#NEVER} without one. */
  synchronized long firstMicros() {
    return byTime.isEmpty() ? Entry.NEVER : byTime.first().atMicros;
  }

  /**
   * Waits for the first instant, at most so long, and returns the tenants whose instant has come,
   * the earliest first. The caller reads their rows, and names their next instants.
   *
   * @param lateMicros how long due entries may gather
   */
  synchronized List<UUID> take(int tenantsMax, long lateMicros, long waitMicrosMax)
      throws InterruptedException {
    long end = clock.now() + waitMicrosMax;
    for (long now = clock.now(); firstMicros() > now - lateMicros; now = clock.now()) {
      if (now >= end) {
        return List.of();
      }
      long untilDue = Math.min(end, firstMicros()) - now + lateMicros;
      TimeUnit.MICROSECONDS.timedWait(this, Math.min(end - now, untilDue));
    }
    var tenants = new ArrayList<UUID>();
    while (tenants.size() < tenantsMax && firstMicros() <= clock.now()) {
      tenants.add(byTime.removeFirst().tenant);
      byTenant.remove(tenants.getLast());
    }
    return tenants;
  }
}
