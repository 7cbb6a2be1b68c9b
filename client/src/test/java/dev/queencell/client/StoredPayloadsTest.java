package dev.queencell.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JsonFormat;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.Year;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Holds the format of payloads to that of release 2.0, whose jobs may still wait. Each text is what
 * that release's library wrote, and the class passes against that library too.
 */
class StoredPayloadsTest {
  enum State {
    PAID;

    @Override
    public String toString() {
      return "paid in full";
    }
  }

  record Order(int number, String URL, boolean gift, BigDecimal price, State state) {}

  record Keys(Map<State, Integer> states, Map<Locale, Integer> locales) {}

  record Day(@JsonFormat(pattern = "yyyy") java.sql.Date formatted, java.sql.Date plain) {}

  static final class Page {
    public final String title;
    private final List<String> tags = new ArrayList<>();
    private String url;
    private int xAxis;

    Page() {
      this(null, 0);
    }

    public Page(String title, int ignored) {
      this.title = title;
    }

    public String getURL() {
      return url;
    }

    public void setURL(String url) {
      this.url = url;
    }

    public int getxAxis() {
      return xAxis;
    }

    public void setxAxis(int xAxis) {
      this.xAxis = xAxis;
    }

    public List<String> getTags() {
      return tags;
    }
  }

  static final class Sku {
    public final String code;

    @SuppressWarnings("UnusedMethod") // the mapper calls it
    private Sku(String code) {
      this.code = code;
    }
  }

  static final class Opaque {}

  static final class Point {
    public final int x;
    public final int y;

    public Point(int x, int y) {
      this.x = x;
      this.y = y;
    }
  }

  private static String write(Object value) throws IOException {
    return new String(Codec.json(Object.class).encode(value), UTF_8).replace('"', '\'');
  }

  private static <T> T read(String json, Class<T> type) throws IOException {
    return Codec.json(type).decode(json.replace('\'', '"').getBytes(UTF_8));
  }

  static Stream<Arguments> values() {
    var instant = Instant.parse("2027-01-02T03:04:05.120Z");
    return Stream.of(
        arguments(
            new Order(7, null, true, new BigDecimal("1.50"), State.PAID),
            "{'number':7,'URL':null,'gift':true,'price':1.50,'state':'PAID'}"),
        arguments(
            new Keys(Map.of(State.PAID, 1), Map.of(Locale.GERMANY, 2)),
            "{'states':{'PAID':1},'locales':{'de_DE':2}}"),
        arguments(instant, "'2027-01-02T03:04:05.120Z'"),
        arguments(Date.from(instant), "'2027-01-02T03:04:05.120+00:00'"),
        arguments(OffsetDateTime.parse("2027-01-02T04:04+01:00"), "'2027-01-02T04:04:00+01:00'"),
        arguments(
            ZonedDateTime.parse("2027-01-02T04:04+01:00[Europe/Rome]"),
            "'2027-01-02T04:04:00+01:00[Europe/Rome]'"),
        arguments(LocalDateTime.parse("2027-01-02T04:04:05.120"), "'2027-01-02T04:04:05.12'"),
        arguments(Duration.ofMillis(90_500), "'PT1M30.5S'"),
        arguments(Year.of(2027), "'2027'"),
        arguments(Month.MARCH, "'MARCH'"),
        arguments(Locale.GERMANY, "'de_DE'"),
        arguments(new BigDecimal("1E+3"), "1E+3"),
        arguments(2e23, "2.0E23"),
        arguments("a/é😀", "'a/é\\uD83D\\uDE00'"));
  }

  @ParameterizedTest
  @MethodSource("values")
  void aValueIsWrittenAsItsTextAndReadFromIt(Object value, String text) throws IOException {
    assertEquals(text, write(value));
    assertEquals(value, read(text, value.getClass()));
  }

  @Test
  void aBeanKeepsItsNamesItsOrderAndItsFinalFields() throws IOException {
    var text = "{'title':'t','tags':['a'],'url':'u','xAxis':3}";
    assertEquals(text, write(read(text, Page.class)));
  }

  @Test
  void aDateOfSqlHasNoTime() throws IOException {
    var date = java.sql.Date.valueOf("2027-06-02");
    assertEquals("{'formatted':'2027','plain':'2027-06-02'}", write(new Day(date, date)));
  }

  @Test
  void lenientTextsAreRead() throws IOException {
    assertEquals(
        new Order(0, null, false, null, null), read("{'number':null,'other':1}", Order.class));
    assertEquals("a", read("'a'", Sku.class).code);
    assertEquals(Month.MARCH, read("2", Month.class));
    var deep = "[".repeat(600) + "]".repeat(600);
    assertEquals(deep, write(read(deep, Object.class)));
  }

  @Test
  void doubtfulTextsAndValuesAreRefused() {
    assertThrows(IOException.class, () -> read("{'number':1} 2", Order.class));
    assertThrows(IOException.class, () -> read("'paid in full'", State.class));
    assertThrows(IOException.class, () -> read("{'x':1,'y':2}", Point.class));
    assertThrows(IOException.class, () -> write(new Opaque()));
  }
}
