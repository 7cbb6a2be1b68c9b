package dev.queencell.client.internal.work;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** The popped jobs that wait for a handler, oldest first. Not thread-safe. */
final class JobBuffer {
  /**
   * Jobs that one thread handles one after the other.
   *
   * @param giveBack returns them to the cell; null for a lane that was not prefetched
   */
  record Lane(int jobs, Runnable work, Runnable giveBack) {}

  private record Entry(Lane lane, long sinceNanos) {}

  private final ArrayDeque<Entry> entries = new ArrayDeque<>();
  private int jobs;

  int lanes() {
    return entries.size();
  }

  int jobs() {
    return jobs;
  }

  void add(Lane lane, long nowNanos) {
    entries.add(new Entry(lane, nowNanos));
    jobs += lane.jobs;
  }

  Lane take() {
    var lane = entries.remove().lane;
    jobs -= lane.jobs;
    return lane;
  }

  /** When the oldest lane that can be given back must leave. */
  OptionalLong deadlineNanos() {
    return entries.stream()
        .filter(entry -> entry.lane.giveBack != null)
        .mapToLong(entry -> entry.sinceNanos + Prefetch.WAIT_NANOS_MAX)
        .findFirst();
  }

  /** Removes the lanes that can be given back. */
  List<Lane> takeReturnable() {
    var taken = new ArrayList<Lane>();
    entries.removeIf(entry -> entry.lane.giveBack != null && taken.add(entry.lane));
    taken.forEach(lane -> jobs -= lane.jobs);
    return taken;
  }
}
