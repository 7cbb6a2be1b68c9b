package dev.queencell.broker.api.http;

import dev.queencell.platform.HttpProblem;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;

/** Formats and parses the API's timestamps: ISO-8601 in UTC, with microseconds. */
public final class Times {
  static final String PATTERN = "uuuu-MM-dd'T'HH:mm:ss.SSSSSS'Z'";
  private static final DateTimeFormatter MICROS =
      DateTimeFormatter.ofPattern(PATTERN).withZone(ZoneOffset.UTC);

  private static final int DATE_CHARS = "2026-01-31".length();

  private Times() {}

  public static String text(Instant instant) {
    return MICROS.format(instant);
  }

  public static String text(long epochMicros) {
    return text(instant(epochMicros));
  }

  public static Instant instant(long epochMicros) {
    return Instant.EPOCH.plus(epochMicros, ChronoUnit.MICROS);
  }

  public static Instant ofMinute(int epochMinute) {
    return Instant.EPOCH.plus(epochMinute, ChronoUnit.MINUTES);
  }

  public static long micros(Instant instant) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, instant);
  }

  /**
   * Parses an ISO-8601 time (UTC if it has no offset) or a date (as its midnight); null for any
   * other text.
   */
  public static Instant parse(String text) {
    try {
      if (text.length() == DATE_CHARS) {
        return LocalDate.parse(text).atStartOfDay(ZoneOffset.UTC).toInstant();
      }
      // An unencoded plus sign arrives as a space.
      var parsed =
          DateTimeFormatter.ISO_DATE_TIME.parseBest(
              text.replace(' ', '+'), OffsetDateTime::from, LocalDateTime::from);
      return parsed instanceof OffsetDateTime offset
          ? offset.toInstant()
          : ((LocalDateTime) parsed).toInstant(ZoneOffset.UTC);
    } catch (DateTimeException e) {
      return null;
    }
  }

  /** Like {@link #parse}, but refuses with a 400 that names {@code where}. */
  public static Instant checked(String text, String where) {
    var instant = parse(text);
    if (instant == null) {
      throw HttpProblem.badRequest(
          "%s is '%s'; it takes a time like 2026-01-31T12:00:00Z or a date like 2026-01-31"
              .formatted(where, text));
    }
    return instant;
  }
}
