package dev.queencell.measure.series;

import java.util.HashMap;
import java.util.List;

/**
 * The workload mix of a test of how many tenants fit in a queue installation: the percentages of
 * tenants with each behaviour.
 *
 * @param silent exist, and have no connection
 * @param idle have a consumer that waits, and send nothing
 * @param active send and consume at an ordinary rate
 * @param limit send and consume as fast as their plan allows
 */
record Mix(double silent, double idle, double active, double limit) {
  static final String DEFAULT = "idle=90,active=9,limit=1";

  private static final List<String> NAMES = List.of("silent", "idle", "active", "limit");

  /**
   * How many tenants of one benchmark run have each behaviour: silent, idle, active, or at their
   * plan's limit.
   */
  record Counts(int silent, int idle, int active, int limit) {
    int tenants() {
      return silent + connected();
    }

    int connected() {
      return idle + producing();
    }

    int producing() {
      return active + limit;
    }
  }

  /**
   * Reads a text like {@link #DEFAULT}.
   *
   * @throws IllegalArgumentException describing the accepted format
   */
  static Mix parse(String text) {
    var shares = new HashMap<String, Double>();
    for (var part : text.split(",", -1)) {
      var pair = part.strip().split("=", -1);
      boolean usable =
          pair.length == 2 && NAMES.contains(pair[0]) && pair[1].matches("\\d{1,3}(\\.\\d+)?%?");
      if (!usable || shares.put(pair[0], Double.valueOf(pair[1].replace("%", ""))) != null) {
        throw new IllegalArgumentException(
            "--mix has '%s'; it takes each of %s at most once, like %s"
                .formatted(part, String.join(", ", NAMES), DEFAULT));
      }
    }
    NAMES.forEach(name -> shares.putIfAbsent(name, 0.0));
    var mix =
        new Mix(
            shares.get("silent"), shares.get("idle"), shares.get("active"), shares.get("limit"));
    if (Math.abs(mix.silent + mix.idle + mix.active + mix.limit - 100) > 0.01
        || mix.active + mix.limit == 0) {
      throw new IllegalArgumentException(
          "--mix is '%s'; it takes percentages that add up to 100, some of them active or limit"
              .formatted(text));
    }
    return mix;
  }

  /** Divides the tenants among the behaviours; at least one of them produces. */
  Counts of(int tenants) {
    int producing = Math.clamp(Math.round(tenants * (active + limit) / 100), 1, tenants);
    int atLimit = (int) Math.round(producing * limit / (active + limit));
    int resting = tenants - producing;
    int unconnected = silent == 0 ? 0 : (int) Math.round(resting * silent / (silent + idle));
    return new Counts(unconnected, resting - unconnected, producing - atLimit, atLimit);
  }
}
