package dev.queencell.broker.features.timers;

import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.field.CronField;
import com.cronutils.model.field.CronFieldName;
import com.cronutils.model.time.generator.FieldValueGeneratorFactory;
import com.cronutils.parser.CronParser;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Parses the text of a cron expression into a {@link Cron}. The library cron-utils parses values,
 * ranges and steps. It evaluates {@code L} and {@code #} only for a given month, and rejects a step
 * beyond a field's range, so these parts are handled here.
 */
final class CronSyntax {
  private static final int DAY = 2;
  private static final int WEEKDAY = 4;
  private static final List<Integer> LOWEST = List.of(0, 0, 1, 1, 0);
  private static final List<Integer> PERIODS = List.of(60, 24, 31, 12, 7);
  private static final List<String> PERIOD_NAMES = List.of("hour", "day", "month", "year", "week");
  private static final List<String> WEEKDAYS =
      List.of("SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT");

  /** The library also takes syntax of its own, and ignores what follows a second slash. */
  private static final Pattern PART =
      Pattern.compile("(?:\\*|(?<first>\\w+)(?:-\\w+)?)(?:/0*(?<step>\\d{1,9}))?");

  private static final Pattern LAST_DAY = Pattern.compile("L(?:-([12]?\\d|30))?");
  private static final Pattern NTH_WEEKDAY =
      Pattern.compile("([0-7]|" + String.join("|", WEEKDAYS) + ")(?:#([1-5])|#?L)");
  private static final CronParser PARSER =
      new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.UNIX));

  /**
   * One of a cron expression's five fields, split by who parses its parts.
   *
   * @param plain the parts that the library cron-utils parses
   * @param relativeBits the bits of the other parts, such as {@code L}, whose days depend on the
   *     month
   */
  private record Field(List<String> plain, long relativeBits, boolean restricted) {
    String plainText() {
      return plain.isEmpty() ? "*" : String.join(",", plain);
    }

    long bitsWith(CronField parsed) {
      return relativeBits | (plain.isEmpty() ? 0 : bits(parsed));
    }
  }

  private CronSyntax() {}

  /**
   * Parses an expression.
   *
   * @throws IllegalArgumentException with an error message for the tenant
   */
  static Cron parse(String text, ZoneId zone) {
    var expression = text.strip().replaceAll("\\s+", " ");
    var upper = expression.toUpperCase(Locale.ROOT);
    var texts = (upper.startsWith("@") ? macro(upper) : upper).split(" ", -1);
    if (texts.length != 5) {
      throw new IllegalArgumentException(
          "must have five fields: minute, hour, day of the month, month and day of the week");
    }
    var fields = IntStream.range(0, 5).mapToObj(index -> field(index, texts[index])).toList();
    var parsed = parsed(String.join(" ", fields.stream().map(Field::plainText).toList()));
    long weekdays = fields.get(WEEKDAY).bitsWith(parsed.retrieve(CronFieldName.DAY_OF_WEEK));
    long sundayAsSeven = weekdays & (1L << 7);
    return new Cron(
        expression,
        zone.getId(),
        bits(parsed.retrieve(CronFieldName.MINUTE)),
        bits(parsed.retrieve(CronFieldName.HOUR)),
        fields.get(DAY).bitsWith(parsed.retrieve(CronFieldName.DAY_OF_MONTH)),
        bits(parsed.retrieve(CronFieldName.MONTH)),
        (weekdays ^ sundayAsSeven) | (sundayAsSeven >> 7),
        fields.get(DAY).restricted && fields.get(WEEKDAY).restricted,
        fields.get(0).restricted && fields.get(1).restricted);
  }

  /** A warning if a step is longer than its field's period, and so repeats sooner than it reads. */
  static Optional<String> warning(Cron cron) {
    var fields = cron.expression().split(" ", -1);
    for (int index = 0; index < fields.length; index++) {
      for (var part : fields[index].split(",", -1)) {
        var match = PART.matcher(part);
        if (match.matches()
            && match.group("step") != null
            && Integer.parseInt(match.group("step")) > PERIODS.get(index)) {
          return Optional.of(
              "%s matches once every %s, because a cron step can't reach beyond its field"
                  .formatted(part, PERIOD_NAMES.get(index)));
        }
      }
    }
    return Optional.empty();
  }

  private static String macro(String name) {
    return switch (name) {
      case "@YEARLY", "@ANNUALLY" -> "0 0 1 1 *";
      case "@MONTHLY" -> "0 0 1 * *";
      case "@WEEKLY" -> "0 0 * * 0";
      case "@DAILY", "@MIDNIGHT" -> "0 0 * * *";
      case "@HOURLY" -> "0 * * * *";
      default ->
          throw new IllegalArgumentException(
              "is an unknown macro; use @hourly, @daily, @midnight, @weekly, @monthly, @yearly or"
                  + " @annually");
    };
  }

  private static Field field(int index, String text) {
    if (text.equals("?") && (index == DAY || index == WEEKDAY)) {
      return field(index, "*");
    }
    var plain = new ArrayList<String>();
    long relativeBits = 0;
    for (var part : text.split(",", -1)) {
      long bit = index == DAY ? relativeDay(part) : index == WEEKDAY ? relativeWeekday(part) : 0;
      relativeBits |= bit;
      if (bit == 0) {
        plain.add(plainPart(index, part));
      }
    }
    return new Field(plain, relativeBits, !text.startsWith("*"));
  }

  /** As in cron(8), a step of the field's period or more selects the first value alone. */
  private static String plainPart(int index, String part) {
    var match = PART.matcher(part);
    if (!match.matches()) {
      throw new IllegalArgumentException(
          "has the part '%s'; a part is *, a value or a range, with /step if needed. The day fields also take ?, L, L-3, LW, FRIL and FRI#1 to FRI#5"
              .formatted(part));
    }
    if (match.group("step") == null || Integer.parseInt(match.group("step")) < PERIODS.get(index)) {
      return part;
    }
    return match.group("first") == null ? LOWEST.get(index).toString() : match.group("first");
  }

  /** The bit of {@code L}, {@code L-3} or {@code LW}; 0 for any other part. */
  private static long relativeDay(String part) {
    var match = LAST_DAY.matcher(part);
    if (match.matches()) {
      return 1L
          << (Cron.LAST_DAY + (match.group(1) == null ? 0 : Integer.parseInt(match.group(1))));
    }
    return part.equals("LW") ? 1L << Cron.LAST_WORKING_DAY : 0;
  }

  /** The bit of {@code 5#2}, {@code 5L}, {@code L5} or {@code L}; 0 for any other part. */
  private static long relativeWeekday(String part) {
    if (part.equals("L")) {
      return 1L << WEEKDAYS.indexOf("SAT");
    }
    var match = NTH_WEEKDAY.matcher(part.startsWith("L") ? part.substring(1) + "L" : part);
    if (!match.matches()) {
      return 0;
    }
    var day = match.group(1);
    int weekday = WEEKDAYS.contains(day) ? WEEKDAYS.indexOf(day) : Integer.parseInt(day) % 7;
    int nth = match.group(2) == null ? Cron.LAST_WEEK : Integer.parseInt(match.group(2));
    return 1L << Cron.nthWeekday(nth, weekday);
  }

  private static com.cronutils.model.Cron parsed(String expression) {
    try {
      // The library reads SUN as 7, which can't begin a range.
      return PARSER.parse(expression.replace("SUN-SUN", "0-0").replace("SUN-", "0-"));
    } catch (IllegalArgumentException e) {
      var cause = e.getCause() == null ? e : e.getCause();
      throw new IllegalArgumentException(
          "is not a valid cron expression: " + cause.getMessage(), e);
    }
  }

  private static long bits(CronField field) {
    var values = FieldValueGeneratorFactory.forCronField(field);
    var range = field.getConstraints();
    long bits = 0;
    for (int value = range.getStartRange(); value <= range.getEndRange(); value++) {
      bits |= values.isMatch(value) ? 1L << value : 0;
    }
    return bits;
  }
}
