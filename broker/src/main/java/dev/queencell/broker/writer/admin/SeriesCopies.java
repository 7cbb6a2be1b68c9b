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
 * A bounded cache of the last metric values (<em>copies</em>) of unloaded tenants, so that they
 * stay on the metrics page and their alerts keep firing. The caller sorts copies into categories
 * (<em>lanes</em>), such as by plan, and gives each a size in <em>places</em>. The last {@link
 * #LANE_TENANTS_MAX} tenants of each lane keep at least one copy; further ones share a {@link
 * Budget}, of which a tenant may hold as much as stays free. Thread-safe.
 */
final class SeriesCopies<T> {
  /** The shared budget. A place is some hundred bytes; a tenant's first one is free. */
  private static final int PLACES = 5_000;

  /** Four times the 500 groups that the page shows, which prefers the latest to lose a consumer. */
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

  /** How many places a tenant may still take; one at least. */
  synchronized int available(UUID tenant) {
    return 1 + (int) Math.max(0, places.available(tenant));
  }

  /** Adds to a tenant's copies, and keeps as many of the first as there are places for. */
  synchronized void add(UUID tenant, Stream<T> more, Comparator<T> order, long untilMicros) {
    var all = Stream.concat(of(tenant).stream(), more).sorted(order).toList();
    remove(tenant); // Frees its places, and makes it the newest when it is put back.
    int available = available(tenant);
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
    if (taken > 1) {
      places.take(tenant, taken - 1); // The first place is free.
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
