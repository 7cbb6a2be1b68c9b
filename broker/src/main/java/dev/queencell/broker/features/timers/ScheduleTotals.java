package dev.queencell.broker.features.timers;

import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.platform.Json;
import java.util.UUID;

/**
 * Per-tenant totals of recurring timers (schedules), stored as the JSON of one key-value row
 * ({@link Entry}). The row is created with the first schedule and outlives the last, whose runs may
 * not be billed yet.
 *
 * @param schedules how many the tenant has
 * @param runs the messages that schedules have pushed since the row was created
 * @param blocked a proxy has reported that the tenant may not push
 */
record ScheduleTotals(long schedules, long runs, boolean blocked) {
  private static final ScheduleTotals NONE = new ScheduleTotals(0, 0, false);

  /** A transaction participant that reads or stores the totals must declare this key. */
  static EntryKey key(UUID tenant) {
    return new EntryKey(tenant, EntryKey.Kind.SCHEDULES, "", "totals");
  }

  static ScheduleTotals read(ParticipantContext context, UUID tenant) {
    var entry = context.entry(key(tenant));
    return entry == null ? NONE : Json.mapper().readValue(entry.attributes(), ScheduleTotals.class);
  }

  ScheduleTotals plus(long moreSchedules, long moreRuns) {
    return new ScheduleTotals(Math.max(0, schedules + moreSchedules), runs + moreRuns, blocked);
  }

  ScheduleTotals withBlocked(boolean now) {
    return new ScheduleTotals(schedules, runs, now);
  }

  /** Stores these totals, unless they are the stored ones. */
  void store(ParticipantContext context, UUID tenant) {
    if (!equals(read(context, tenant))) {
      context.put(key(tenant), Entry.NEVER, Json.mapper().writeValueAsString(this), new byte[0]);
    }
  }
}
