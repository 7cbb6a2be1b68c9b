package dev.queencell.broker.engine;

import java.util.ArrayList;
import java.util.List;

/**
 * A queue and a partition that a request creates unless they exist.
 *
 * @param partition null for the queue alone
 */
public record Destination(String queue, String partition) {
  /** The destinations of some items, once for each run of equal ones. */
  public static List<Destination> of(List<PushItem> items) {
    var all = new ArrayList<Destination>(1);
    for (var item : items) {
      var next = new Destination(item.queue(), item.partition());
      if (all.isEmpty() || !all.getLast().equals(next)) {
        all.add(next);
      }
    }
    return all;
  }
}
