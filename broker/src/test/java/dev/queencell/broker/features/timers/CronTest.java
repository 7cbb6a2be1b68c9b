package dev.queencell.broker.features.timers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CronTest {
  private static long seconds(String time) {
    return OffsetDateTime.parse(time).toEpochSecond();
  }

  @ParameterizedTest
  @CsvSource({
    "*/120 * * * *,true",
    "0 */48 * * *,true",
    "0 0 * * */14,true",
    "*/60 */24 * */12 */7,false",
    "@daily,false"
  })
  void aStepBeyondItsPeriodGetsAWarning(String expression, boolean warns) {
    assertEquals(
        warns, CronSyntax.warning(CronSyntax.parse(expression, ZoneOffset.UTC)).isPresent());
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a run is after the time | * * * * * | UTC | 2030-01-01T00:00Z | 01-01T00:01Z 01-01T00:02Z 01-01T00:03Z
          steps, ranges and lists | 10-50/20,5 9 * * * | UTC | 2030-01-01T09:09:59Z | 01-01T09:10Z 01-01T09:30Z 01-01T09:50Z
          names in any case | 0 0 * feb Sun-Tue | UTC | 2030-01-01T00:00Z | 02-03T00:00Z 02-04T00:00Z 02-05T00:00Z
          a range may end on Sunday | 0 0 * * FRI-SUN | UTC | 2030-01-01T00:00Z | 01-04T00:00Z 01-05T00:00Z 01-06T00:00Z
          or be Sunday alone | 0 0 * * SUN-SUN | UTC | 2030-01-01T00:00Z | 01-06T00:00Z 01-13T00:00Z 01-20T00:00Z
          seven is Sunday | 0 0 * * 7 | UTC | 2030-01-01T00:00Z | 01-06T00:00Z 01-13T00:00Z 01-20T00:00Z
          restricted day fields mean either | 0 0 13 * 5 | UTC | 2030-01-05T00:00Z | 01-11T00:00Z 01-13T00:00Z 01-18T00:00Z
          a day field with a star needs both | 0 0 */2 * 5 | UTC | 2030-01-01T00:00Z | 01-11T00:00Z 01-25T00:00Z 02-01T00:00Z
          a macro | @Daily | Asia/Tokyo | 2030-01-01T00:00Z | 01-02T00:00+09:00 01-03T00:00+09:00 01-04T00:00+09:00
          the last day | 0 0 L * ? | UTC | 2030-01-01T00:00Z | 01-31T00:00Z 02-28T00:00Z 03-31T00:00Z
          days before the last, in a list | 0 0 15,l-2 * * | UTC | 2030-01-16T00:00Z | 01-29T00:00Z 02-15T00:00Z 02-26T00:00Z
          the last working day | 0 0 LW 3,7,8 * | UTC | 2030-01-01T00:00Z | 03-29T00:00Z 07-31T00:00Z 08-30T00:00Z
          the last Friday | 0 0 ? JUL-SEP 5L | UTC | 2030-01-01T00:00Z | 07-26T00:00Z 08-30T00:00Z 09-27T00:00Z
          the first Monday and second Sunday | 0 0 * * MON#1,7#2 | UTC | 2030-01-01T00:00Z | 01-07T00:00Z 01-13T00:00Z 02-04T00:00Z
          not every month has a fifth Friday | 0 0 * * 5#5 | UTC | 2030-01-01T00:00Z | 03-29T00:00Z 05-31T00:00Z 08-30T00:00Z
          a short month has no 31st | 0 0 31 * * | UTC | 2030-01-01T00:00Z | 01-31T00:00Z 03-31T00:00Z 05-31T00:00Z
          a skipped time runs at the gap's end | 30 2 * * * | Europe/Berlin | 2030-03-30T00:00Z | 03-30T02:30+01:00 03-31T03:00+02:00 04-01T02:30+02:00
          so it does a second before the gap | 30 2 * * * | Europe/Berlin | 2030-03-31T00:59:59Z | 03-31T03:00+02:00 04-01T02:30+02:00 04-02T02:30+02:00
          skipped times run once together | 0,30 2,3 * * * | Europe/Berlin | 2030-03-31T00:00Z | 03-31T03:00+02:00 03-31T03:30+02:00 04-01T02:00+02:00
          a repeated time runs once | 30 2 * * * | Europe/Berlin | 2030-10-26T00:00Z | 10-26T02:30+02:00 10-27T02:30+02:00 10-28T02:30+01:00
          and not in the second pass | 30 2 * * * | Europe/Berlin | 2030-10-27T01:10Z | 10-28T02:30+01:00 10-29T02:30+01:00 10-30T02:30+01:00
          an hourly run takes both passes | 30 * * * * | Europe/Berlin | 2030-10-27T00:00Z | 10-27T02:30+02:00 10-27T02:30+01:00 10-27T03:30+01:00
          and has no run in the gap | 30 * * * * | Europe/Berlin | 2030-03-31T00:00Z | 03-31T01:30+01:00 03-31T03:30+02:00 03-31T04:30+02:00
          a gap at midnight | 0 0 * * * | America/Santiago | 2030-09-07T12:00Z | 09-08T01:00-03:00 09-09T00:00-03:00 09-10T00:00-03:00
          a gap of half an hour | 15 2 * * * | Australia/Lord_Howe | 2030-10-05T00:00Z | 10-06T02:30+11:00 10-07T02:15+11:00 10-08T02:15+11:00
          """)
  void theNextRuns(String rule, String expression, String zone, String after, String expected) {
    var cron = CronSyntax.parse(expression, ZoneId.of(zone));
    var runs =
        LongStream.iterate(cron.next(seconds(after)), cron::next)
            .limit(3)
            .mapToObj(run -> Instant.ofEpochSecond(run).atZone(ZoneId.of(zone)).toOffsetDateTime())
            .map(run -> run.toString().replace("2030-", ""))
            .collect(Collectors.joining(" "));
    assertEquals(expected, runs, rule);
  }

  @Test
  void aRareDayIsFoundAndAnImpossibleOneIsNot() {
    var berlin = ZoneId.of("Europe/Berlin");
    long now = seconds("2088-03-01T00:00Z");
    assertEquals(
        seconds("2128-02-29T00:00+01:00"), CronSyntax.parse("0 0 29 2 */7", berlin).next(now));
    assertEquals(Cron.NEVER, CronSyntax.parse("0 0 30 2 *", ZoneOffset.UTC).next(now));
    assertEquals(Cron.NEVER, CronSyntax.parse("0 0 31 4,6 *", berlin).next(now));
    assertEquals(Cron.NEVER, CronSyntax.parse("* 2 25-31 3 */7", berlin).next(now));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "@reboot",
        "@daily 5",
        "* * * *",
        "0 * * * * *",
        "60 * * * *",
        "* 24 * * *",
        "* * 0 * *",
        "* * * 13 *",
        "* * * * 8",
        "*/0 * * * *",
        "1-5/ * * * *",
        "1-9/2/3 * * * *",
        "5-1 * * * *",
        "1, * * * *",
        "1|2 * * * *",
        "* * L-31 * *",
        "* * * L *",
        "* * 1W * *",
        "? * * * *",
        "60/60 * * * *",
        "* * * * 1#6",
        "* * * * 8#1",
        "* * 1#2 * *",
        "x * * * *",
        "L-W * * * *",
        "L-3 * * * *",
        "NONE-5 * * * *",
        "*/99999999999 * * * *"
      })
  void whatIsNoExpressionIsRefused(String text) {
    assertThrows(IllegalArgumentException.class, () -> CronSyntax.parse(text, ZoneOffset.UTC));
  }

  @ParameterizedTest
  @CsvSource({
    "@yearly, 0 0 1 1 *",
    "@annually, 0 0 1 1 *",
    "@monthly, 0 0 1 * *",
    "@weekly, 0 0 * * 0",
    "@midnight, 0 0 * * *",
    "@hourly, 0 * * * *",
    "*/60 * * * *, 0 * * * *",
    "5-59/60 0/24 * * *, 5 0 * * *",
    "0 0 */31 */12 *, 0 0 1 1 *",
    "0 0 */45 */24 *, 0 0 1 1 *",
    "0 0 * * */14, 0 0 * * SUN",
    "0 0 * * 1-5/7, 0 0 * * MON",
    "0 0 ? * MON, 0 0 * * 1",
    "0 0 * * friL, 0 0 * * L5",
    "0 0 * * L, 0 0 * * SAT"
  })
  void aShorthandRunsLikeItsLongForm(String shorthand, String longForm) {
    var cron = CronSyntax.parse(shorthand, ZoneOffset.UTC);
    assertEquals(shorthand, cron.expression());
    assertTrue(cron.runsLike(CronSyntax.parse(longForm, ZoneOffset.UTC)));
  }

  @Test
  void spellingMakesNoOtherSchedule() {
    var cron = CronSyntax.parse("0 9 * * 1-5", ZoneOffset.UTC);
    assertTrue(cron.runsLike(CronSyntax.parse(" 00  9 * * MON-FRI", ZoneOffset.UTC)));
    assertFalse(cron.runsLike(CronSyntax.parse("0 9 * * 1-6", ZoneOffset.UTC)));
    assertFalse(cron.runsLike(CronSyntax.parse("0 9 * * 1-5", ZoneId.of("Asia/Tokyo"))));
  }

  @ParameterizedTest
  @ValueSource(strings = {"*/20 * * * *", "0,30 2,3 * * *", "15 0-23 13 * 5", "0 0 * * *"})
  void theRunsOfAYearAreCountedAsOneByOne(String expression) {
    for (var zone : new String[] {"UTC", "Europe/Berlin", "America/Santiago"}) {
      var cron = CronSyntax.parse(expression, ZoneId.of(zone));
      long first = cron.next(seconds("2030-01-01T07:07Z"));
      long until = seconds("2031-01-03T11:11Z");
      var runs = LongStream.iterate(first, run -> run <= until, cron::next).summaryStatistics();
      assertEquals(new Cron.Due(runs.getCount(), runs.getMax()), cron.due(first, until), zone);
    }
  }
}
