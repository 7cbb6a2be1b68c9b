package dev.queencell.broker.features.timers;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.share.LongWork;
import java.time.ZoneId;
import java.util.Set;
import java.util.UUID;

/**
 * The user's settings of a recurring timer: its cron expression, jitter, and which runs to skip.
 *
 * @param skipsMissed runs that an outage has missed are not made up for
 * @param skipsOverlap a run is skipped while the previous run's message is not completed
 * @param jitterSeconds the longest delay of a run after its planned instant
 */
record ScheduleRule(Cron cron, boolean skipsMissed, boolean skipsOverlap, int jitterSeconds) {
  static final String SKIP = "skip";
  static final String MISSED_DEFAULT = "once";
  static final String OVERLAP_DEFAULT = "allow";

  /** Enough for a list of all values in each field. */
  private static final int CRON_BYTES_MAX = 512;

  private static final int WORD_BYTES_MAX = 64;
  private static final int JITTER_SECONDS_MAX = 86_400;
  private static final Set<String> TIME_ZONES = Set.copyOf(ZoneId.getAvailableZoneIds());

  /** Reads and checks the fields of an operation; null for an operation without {@code cron}. */
  static ScheduleRule read(Fields fields) {
    return fields.has("cron")
        ? new ScheduleRule(
            cron(fields),
            skips(fields, "missed", MISSED_DEFAULT),
            skips(fields, "overlap", OVERLAP_DEFAULT),
            jitterSeconds(fields))
        : null;
  }

  private static Cron cron(Fields fields) {
    var zone = fields.textOr("UTC", "timeZone", WORD_BYTES_MAX);
    if (!TIME_ZONES.contains(zone)) {
      throw fields.wrong(
          "timeZone", "is '%s'; it takes an IANA name like Europe/Rome".formatted(zone));
    }
    var expression = fields.text("cron", CRON_BYTES_MAX);
    try {
      // A request can have hundreds of expressions, which must not keep the carrier thread.
      return LongWork.run(() -> CronSyntax.parse(expression, ZoneId.of(zone)));
    } catch (IllegalArgumentException e) {
      throw fields.wrong("cron", e.getMessage());
    }
  }

  private static boolean skips(Fields fields, String name, String byDefault) {
    var word = fields.textOr(byDefault, name, WORD_BYTES_MAX);
    if (!word.equals(byDefault) && !word.equals(SKIP)) {
      throw fields.wrong(name, "is '%s'; expected %s or %s".formatted(word, byDefault, SKIP));
    }
    return word.equals(SKIP);
  }

  private static int jitterSeconds(Fields fields) {
    long seconds = fields.countOr(0, "jitterSeconds", 0, Integer.MAX_VALUE);
    if (seconds > JITTER_SECONDS_MAX) {
      throw fields.wrong("jitterSeconds", "is more than " + JITTER_SECONDS_MAX + " seconds");
    }
    return (int) seconds;
  }

  /** The fixed delay of a schedule's runs after their planned instant; the same in every cell. */
  long jitterMicros(EntryKey key) {
    if (jitterSeconds == 0) {
      return 0;
    }
    var name = Slice.utf8(key.tenant() + "\0" + key.space() + "\0" + key.key());
    long hash = UUID.nameUUIDFromBytes(name.toBytes()).getLeastSignificantBits();
    return Math.floorMod(hash, jitterSeconds * 1_000L) * 1_000;
  }
}
