package dev.queencell.broker.features.timers;

import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.storage.Entry;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Finds the cron schedules that keep skipping their runs. Memory holds only which tenants have
 * recently had repeated skips; the schedules themselves are read from the database. Thread-safe.
 */
public final class SkippingSchedules {
  /**
   * A cron schedule whose latest runs were all skipped.
   *
   * @param cause why the latest run was skipped
   */
  public record Skipping(
      String queue, String key, long skips, Instant since, String cause, Instant nextRunAt) {}

  private static final int SKIPS_MIN = 3;
  private static final int TENANTS_MAX = 20_000;
  private static final long REMEMBERED_MICROS = TimeUnit.HOURS.toMicros(1);

  private final Map<UUID, Long> lastSkipMicros = new ConcurrentHashMap<>();

  /** Records that a schedule has just skipped a run. */
  void note(UUID tenant, Schedule schedule, long nowMicros) {
    if (schedule.streak().skips() >= SKIPS_MIN && lastSkipMicros.size() < TENANTS_MAX) {
      lastSkipMicros.put(tenant, nowMicros);
    }
  }

  /** The tenants with a repeated skip in the last hour, each with the time of its latest one. */
  public Map<UUID, Long> lastSkipMicros(long nowMicros) {
    lastSkipMicros.values().removeIf(micros -> micros < nowMicros - REMEMBERED_MICROS);
    return Map.copyOf(lastSkipMicros);
  }

  /** Reads a tenant's skipping schedules. A tenant that never had a schedule costs no read. */
  public static List<Skipping> read(EntryStore store, UUID tenant, int rowsMax) {
    if (!new Schedules(store).hasTotals(tenant)) {
      return List.of();
    }
    return store.skippingSchedules(tenant, SKIPS_MIN, rowsMax).stream()
        .map(SkippingSchedules::describe)
        .toList();
  }

  private static Skipping describe(Entry entry) {
    var timer = PendingTimer.of(entry);
    var streak = timer.schedule().streak();
    return new Skipping(
        entry.key().space(),
        entry.key().key(),
        streak.skips(),
        Instant.ofEpochSecond(streak.sinceSeconds()),
        timer.lastError(),
        Times.instant(timer.deliverAtMicros()));
  }
}
