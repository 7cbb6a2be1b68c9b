package dev.queencell.client.internal.work;

import java.util.ArrayDeque;

/** The popped lanes that wait for a handler, oldest first. Not thread-safe. */
final class JobBuffer {
  private record Entry(Lane lane, long sinceNanos) {}

  private final ArrayDeque<Entry> entries = new ArrayDeque<>();
  private int jobs;

  int lanes() {
    return entries.size();
  }

  int jobs() {
    return jobs;
  }

  /** When the oldest lane arrived. */
  long sinceNanos() {
    return entries.element().sinceNanos;
  }

  void add(Lane lane, long nowNanos) {
    entries.add(new Entry(lane, nowNanos));
    jobs += lane.jobs.size();
  }

  Lane takeOldest() {
    return taken(entries.removeFirst());
  }

  Lane takeNewest() {
    return taken(entries.removeLast());
  }

  private Lane taken(Entry entry) {
    jobs -= entry.lane.jobs.size();
    return entry.lane;
  }
}
