package dev.queencell.broker.writer.admin;

import dev.queencell.platform.share.Budget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * Keeps the last metric values (<em>copies</em>) of unloaded tenants, such as a group's backlog.
 * Without them, unloading a tenant would take its series off the metrics page, and so end its
 * alerts. {@code BacklogRanking} adds and reads them. Thread-safe.
 *
 * <p>Two limits bound the heap. Each copy has a size in <em>places</em>: a tenant's first copy is
 * always kept, and its others only if they fit in a {@link Budget} that all tenants share. And
 * tenants are counted by <em>lane</em>, a category such as their plan: a full lane drops its oldest
 * tenant, so the many tenants of one plan can't push out those of another.
 */
final class SeriesCopies<T> {
  /** The shared budget. A place is some hundred bytes; a tenant's first one is free. */
  private static final int PLACES = 5_000;

  private static final int FREE_PLACES = 1;

  /**
   * Four times the 500 groups that the page shows. The page prefers the groups that have lost their
   * consumer most recently, so the oldest tenants are the ones to drop.
   */
  static final int LANE_TENANTS_MAX = 2_000;

  private final Budget<UUID> places = new Budget<>(PLACES);
  private final ToIntFunction<T> placesOf;
  private final Function<T, ?> laneOf;

  /** Oldest first, and so in the order of expiry, since all are kept equally long. */
  private final SequencedMap<UUID, Kept<T>> byTenant = new LinkedHashMap<>();

  /** The tenants by the lane of their first copy; oldest first. */
  private final Map<Object, SequencedSet<UUID>> lanes = new HashMap<>();

  private record Kept<T>(List<T> copies, Object lane, long untilMicros) {}

  SeriesCopies(ToIntFunction<T> placesOf, Function<T, ?> laneOf) {
    this.laneOf = laneOf;
    this.placesOf = placesOf;
  }

  synchronized int placesFor(UUID tenant) {
    return FREE_PLACES + (int) Math.max(0, places.available(tenant));
  }

  /** Merges more copies with a tenant's own, and keeps those that fit, trying them in order. */
  synchronized void add(UUID tenant, Stream<T> more, Comparator<T> order, long untilMicros) {
    var all = Stream.concat(of(tenant).stream(), more).sorted(order).toList();
    remove(tenant); // Frees its places, and makes it the newest when it is put back.
    int available = placesFor(tenant);
    int taken = 0;
    var kept = new ArrayList<T>();
    for (var copy : all) {
      if (kept.isEmpty() || taken + placesOf.applyAsInt(copy) <= available) {
        taken += placesOf.applyAsInt(copy);
        kept.add(copy);
      }
    }
    if (!kept.isEmpty()) {
      Object lane = laneOf.apply(kept.getFirst());
      byTenant.put(tenant, new Kept<>(List.copyOf(kept), lane, untilMicros));
      var inLane = lanes.computeIfAbsent(lane, _ -> new LinkedHashSet<>());
      inLane.add(tenant);
      if (inLane.size() > LANE_TENANTS_MAX) {
        remove(inLane.getFirst());
      }
    }
    if (taken > FREE_PLACES) {
      places.take(tenant, taken - FREE_PLACES);
    }
  }

  synchronized List<T> of(UUID tenant) {
    var kept = byTenant.get(tenant);
    return kept == null ? List.of() : kept.copies;
  }

  synchronized List<T> all() {
    return byTenant.values().stream().flatMap(kept -> kept.copies.stream()).toList();
  }

  synchronized void remove(UUID tenant) {
    var kept = byTenant.remove(tenant);
    if (kept != null) {
      lanes.compute(kept.lane, (_, all) -> all.remove(tenant) && all.isEmpty() ? null : all);
    }
    places.giveBack(tenant, places.held(tenant));
  }

  synchronized void expire(long nowMicros) {
    while (!byTenant.isEmpty() && byTenant.firstEntry().getValue().untilMicros <= nowMicros) {
      remove(byTenant.firstEntry().getKey());
    }
  }
}
