package dev.queencell.cell.restore;

import dev.queencell.cell.output.Refusal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** The moment that a restore returns to: the value of {@code --until}. */
sealed interface Until {
  /** A time with its zone, in RFC 3339 or as PostgreSQL prints it. */
  Pattern TIME =
      Pattern.compile("(\\d{4}-\\d\\d-\\d\\d)[Tt ]([\\d:.]+) ?(?:[Zz]|UTC|([-+][\\d:]+))");

  DateTimeFormatter TEXT =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  enum Word implements Until {
    /** The option was left out, which only a backup without an archive allows. */
    UNSAID,
    BACKUP,
    LATEST;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  record Time(Instant time) implements Until {
    @Override
    public String toString() {
      return text(time);
    }
  }

  static Until parse(String text) {
    return switch (text) {
      case "" -> Word.UNSAID;
      case "backup" -> Word.BACKUP;
      case "latest" -> Word.LATEST;
      default ->
          timeOf(text)
              .map(Time::new)
              .orElseThrow(() ->
                  Refusal.ofOptions(
                      "--until is '%s'; it takes latest, backup, or a time with its zone, such as 2027-01-02T14:30:00Z or '2027-01-02 15:30:00+01'"
                          .formatted(text)));
    };
  }

  /** Empty for a time without a zone, which could be hours off. PostgreSQL counts microseconds. */
  static Optional<Instant> timeOf(String text) {
    var match = TIME.matcher(text);
    if (!match.matches()) {
      return Optional.empty();
    }
    try {
      var zone = match.group(3) == null ? ZoneOffset.UTC : ZoneOffset.of(match.group(3));
      var local = LocalDate.parse(match.group(1)).atTime(LocalTime.parse(match.group(2)));
      return Optional.of(local.toInstant(zone).truncatedTo(ChronoUnit.MICROS));
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  /** As {@code --until} takes it. These texts sort as their times do. */
  static String text(Instant time) {
    return TEXT.format(time);
  }

  default boolean replays() {
    return this == Word.LATEST || this instanceof Time;
  }

  /** Whether a replay is to have what was committed then. */
  default boolean includes(Instant moment) {
    return !(this instanceof Time(var time) && moment.isAfter(time));
  }
}
