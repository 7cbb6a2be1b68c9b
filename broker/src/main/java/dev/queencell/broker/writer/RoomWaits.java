package dev.queencell.broker.writer;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Pops for which there are messages, but whose tenant has no room for one more answer. They lease
 * nothing until its clients have taken some answers. A pop with a wait of its own ends empty at its
 * time; any other one is refused after a while, since its queue is not empty. Used by the writer's
 * thread.
 */
final class RoomWaits {
  private static final long CHECK_NANOS = 5_000_000;
  private static final long IMPATIENT_NANOS_MAX = 10_000_000_000L;

  private final Consumers consumers;
  private final Deliveries delivery;
  private final Map<UUID, Set<PopWork>> waiting = new HashMap<>();
  private boolean checkScheduled;

  /** The number of waiting pops at the last check; read from anywhere. */
  volatile int count;

  RoomWaits(Consumers consumers) {
    this.consumers = consumers;
    this.delivery = consumers.delivery;
  }

  void add(PopWork pop) {
    waiting.computeIfAbsent(pop.tenant, _ -> new LinkedHashSet<>()).add(pop);
    if (pop.alarm == null) {
      pop.alarm =
          delivery.alarms.at(delivery.clock.nanoTime() + IMPATIENT_NANOS_MAX, () -> refuse(pop));
    }
    if (!checkScheduled) {
      scheduleCheck();
    }
  }

  boolean holds(PopWork pop) {
    return !waiting.isEmpty() && waiting.getOrDefault(pop.tenant, Set.of()).contains(pop);
  }

  void leave(PopWork pop) {
    if (holds(pop)) {
      waiting.get(pop.tenant).remove(pop);
    }
  }

  private void refuse(PopWork pop) {
    consumers.pops.leave(pop);
    pop.reject(delivery.answers.noRoom());
  }

  private void scheduleCheck() {
    checkScheduled = true;
    delivery.alarms.at(delivery.clock.nanoTime() + CHECK_NANOS, this::check);
  }

  private void check() {
    waiting.forEach(
        (tenant, pops) -> {
          if (delivery.answers.allowance(tenant) > 0) {
            pops.forEach(consumers.pops::markForMatch);
            pops.clear();
          }
        });
    waiting.values().removeIf(Set::isEmpty);
    count = waiting.values().stream().mapToInt(Set::size).sum();
    checkScheduled = false;
    if (!waiting.isEmpty()) {
      scheduleCheck();
    }
  }
}
