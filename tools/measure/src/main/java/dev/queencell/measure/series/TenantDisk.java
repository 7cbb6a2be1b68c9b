package dev.queencell.measure.series;

import java.util.stream.LongStream;

/**
 * Estimates the disk space that one tenant uses, per day and after a year. It does not grow
 * linearly: messages expire with their retention, and queue history and usage are downsampled with
 * age. A benchmark run is too short to show those time series, so their sizes are constants here,
 * which {@code YearIT} checks against an installation with a year's data.
 *
 * @param rowBytes the size of the tenant's queue, consumer groups and their offsets
 * @param sends false for a tenant whose consumer only waits
 */
record TenantDisk(
    CapacitySetting setting, double rowBytes, boolean sends, double messageBytesPerDay) {
  static final long DAY_SECONDS = 86_400;

  private static final long YEAR_DAYS = 365;
  private static final double MIB = 1 << 20;
  private static final Series WAITING = new Series(0.5 * MIB, MIB);
  private static final Series SENDING = new Series(2 * MIB, 5 * MIB);

  /**
   * The disk space of a tenant's time series (queue history and usage): per day, and after a year.
   */
  private record Series(double bytesPerDay, double bytesAfterYear) {}

  /** What the tenant writes in a day. */
  double bytesPerDay() {
    return messageBytesPerDay + series().bytesPerDay;
  }

  /** The most that the tenant holds in its first year. */
  double bytesAfterYear() {
    double messageBytes = messageBytesPerDay * keptDays();
    return rowBytes + series().bytesAfterYear + Math.min(messageBytes, quotaBytes());
  }

  /** After how many days the tenant's messages fill its quota; infinite when they never do. */
  double daysToQuota() {
    double days = quotaBytes() / messageBytesPerDay;
    return days < retentionDays() ? days : Double.POSITIVE_INFINITY;
  }

  private Series series() {
    return sends ? SENDING : WAITING;
  }

  private double quotaBytes() {
    var quota = setting.retainedBytesMax();
    return quota == null ? Double.POSITIVE_INFINITY : quota;
  }

  private double retentionDays() {
    var seconds = setting.retentionSeconds();
    return seconds == null ? YEAR_DAYS : Math.min(YEAR_DAYS, (double) seconds / DAY_SECONDS);
  }

  /**
   * Expired messages stay until their table slot is truncated. The broker's rings are for lives of
   * an hour, a day and a week, and a slot is written for a quarter of that.
   */
  private double keptDays() {
    double lifeSeconds = retentionDays() * DAY_SECONDS;
    double slotSeconds =
        LongStream.of(3_600, DAY_SECONDS, 7 * DAY_SECONDS)
                .filter(ringSeconds -> lifeSeconds <= ringSeconds)
                .findFirst()
                .orElse(0)
            / 4.0;
    return (lifeSeconds + Math.min(slotSeconds, 2 * lifeSeconds)) / DAY_SECONDS;
  }
}
