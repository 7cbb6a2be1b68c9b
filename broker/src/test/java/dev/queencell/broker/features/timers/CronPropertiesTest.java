package dev.queencell.broker.features.timers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Compares {@link Cron} with a model that looks at the clock every minute, as cron(8) does. */
class CronPropertiesTest {
  private static final long SPAN_SECONDS = 3 * 86_400;

  /** A field's text, and the values that it stands for. */
  record Field(String text, Set<Integer> values) {
    boolean isRestricted() {
      return !text.startsWith("*");
    }
  }

  record Expression(Field minute, Field hour, Field day, Field month, Field weekday) {
    String text() {
      return String.join(" ", minute.text, hour.text, day.text, month.text, weekday.text);
    }

    boolean matches(LocalDateTime time) {
      int dayOfWeek = time.getDayOfWeek().getValue();
      boolean byDay = day.values.contains(time.getDayOfMonth());
      boolean byWeekday =
          weekday.values.contains(dayOfWeek) || weekday.values.contains(dayOfWeek % 7);
      boolean eitherDay = day.isRestricted() && weekday.isRestricted();
      return minute.values.contains(time.getMinute())
          && hour.values.contains(time.getHour())
          && month.values.contains(time.getMonthValue())
          && (eitherDay ? byDay || byWeekday : byDay && byWeekday);
    }

    /** A fixed time runs when the clock first reaches or passes it. */
    boolean runsAt(long seconds, ZoneId zone) {
      var time = Instant.ofEpochSecond(seconds).atZone(zone);
      if (!minute.isRestricted() || !hour.isRestricted()) {
        return matches(time.toLocalDateTime());
      }
      var before = time.minusMinutes(1).toLocalDateTime();
      return time.equals(time.withEarlierOffsetAtOverlap())
          && Stream.iterate(time.toLocalDateTime(), before::isBefore, one -> one.minusMinutes(1))
              .anyMatch(this::matches);
    }
  }

  record Start(ZoneId zone, long seconds) {}

  @Property(tries = 150)
  void runsAreFoundAndCountedAsByLookingAtEveryMinute(
      @ForAll("expressions") Expression expression, @ForAll("starts") Start start) {
    var cron = CronSyntax.parse(expression.text(), start.zone);
    long until = start.seconds + SPAN_SECONDS;
    var expected =
        LongStream.rangeClosed(start.seconds / 60 + 1, until / 60)
            .map(minute -> 60 * minute)
            .filter(seconds -> expression.runsAt(seconds, start.zone))
            .boxed()
            .toList();

    long run = cron.next(start.seconds);
    for (long wanted : expected) {
      assertEquals(wanted, run);
      run = cron.next(run);
    }
    assertTrue(run > until, "a further run at " + run);
    if (!expected.isEmpty()) {
      assertEquals(
          new Cron.Due(expected.size(), expected.getLast()), cron.due(expected.getFirst(), until));
    }
  }

  @Provide
  Arbitrary<Expression> expressions() {
    return Combinators.combine(
            field(0, 59), field(0, 23), oftenAny(1, 31), oftenAny(1, 12), oftenAny(0, 7))
        .as(Expression::new);
  }

  /** Times up to two days before a zone changes its offset, or weeks away from that. */
  @Provide
  Arbitrary<Start> starts() {
    var zones =
        Arbitraries.of(
                "Europe/Berlin", "America/New_York", "America/Santiago", "Australia/Lord_Howe")
            .map(ZoneId::of);
    var days = Arbitraries.longs().between(20_000, 30_000);
    var leads =
        Arbitraries.oneOf(
            Arbitraries.longs().between(-7_200, 7_200),
            Arbitraries.longs().between(0, 2 * 86_400),
            Arbitraries.longs().between(0, 180 * 86_400));
    return Combinators.combine(zones, days, leads)
        .as((zone, day, leadSeconds) -> {
          var change = zone.getRules().nextTransition(Instant.ofEpochSecond(day * 86_400));
          return new Start(zone, change.toEpochSecond() - leadSeconds);
        });
  }

  /** Without this, few expressions would have a run within the span. */
  private static Arbitrary<Field> oftenAny(int lowest, int highest) {
    return Arbitraries.oneOf(
        Arbitraries.just(part("*", lowest, highest, 1)), field(lowest, highest));
  }

  private static Arbitrary<Field> field(int lowest, int highest) {
    var values = Arbitraries.integers().between(lowest, highest);
    var steps = Arbitraries.integers().between(1, highest + 2);
    var single = values.map(value -> part(value.toString(), value, value, 1));
    var range =
        Combinators.combine(values, values, steps)
            .as((a, b, step) -> range(Math.min(a, b), Math.max(a, b), step));
    return Arbitraries.oneOf(
        steps.map(step -> part("*", lowest, highest, step)),
        single,
        Arbitraries.oneOf(single, range)
            .list()
            .ofMinSize(1)
            .ofMaxSize(3)
            .map(CronPropertiesTest::list));
  }

  private static Field range(int first, int last, int step) {
    return part(first + "-" + last, first, last, step);
  }

  private static Field part(String text, int first, int last, int step) {
    var values = IntStream.iterate(first, value -> value <= last, value -> value + step);
    return new Field(
        step == 1 ? text : text + "/" + step, values.boxed().collect(Collectors.toSet()));
  }

  private static Field list(List<Field> parts) {
    return new Field(
        parts.stream().map(Field::text).collect(Collectors.joining(",")),
        parts.stream().flatMap(part -> part.values.stream()).collect(Collectors.toSet()));
  }
}
