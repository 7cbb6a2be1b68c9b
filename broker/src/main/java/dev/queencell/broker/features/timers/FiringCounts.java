package dev.queencell.broker.features.timers;

import dev.queencell.broker.api.http.Meters;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * Metric counters of fired and failed timers (scheduled messages), and of cron schedules' runs and
 * skipped runs, since the broker started. Thread-safe.
 */
final class FiringCounts {
  final LongAdder fired;
  final LongAdder failed;
  final LongAdder runs;
  final Map<Skip, LongAdder> skips = new EnumMap<>(Skip.class);
  final SkippingSchedules skipping;

  FiringCounts(Meters meters, SkippingSchedules skipping) {
    this.skipping = skipping;
    fired = meters.adder("queencell.timers.fired", "Timers that became messages");
    failed = meters.adder("queencell.timers.failed", "Failed attempts to fire a timer");
    runs = meters.adder("queencell.schedule.runs", "Messages that schedules created");
    var text = "Runs of schedules that created no message";
    for (var why : Skip.values()) {
      skips.put(why, meters.adder("queencell.schedule.skips", text, "reason", why.word));
    }
  }
}
