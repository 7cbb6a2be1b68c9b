package dev.queencell.broker.timers;

import dev.queencell.broker.http.Meters;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What became of due timers and schedules since the broker started. Thread-safe. */
final class FiringCounts {
  final LongAdder fired = new LongAdder();
  final LongAdder failed = new LongAdder();
  final LongAdder runs = new LongAdder();
  private final Map<Skip, LongAdder> skips =
      Stream.of(Skip.values()).collect(Collectors.toMap(why -> why, _ -> new LongAdder()));

  void skipped(Skip why, long count) {
    skips.get(why).add(count);
  }

  void measure(Meters meters) {
    meters.counter("queencell.timers.fired", "Timers that became messages", fired::sum);
    meters.counter("queencell.timers.failed", "Tries to fire that failed", failed::sum);
    meters.counter("queencell.schedule.runs", "Messages that schedules made", runs::sum);
    for (var why : Skip.values()) {
      meters.counter(
          "queencell.schedule.skips",
          "Runs of schedules that made no message",
          skips.get(why)::sum,
          "reason",
          why.word);
    }
  }
}
