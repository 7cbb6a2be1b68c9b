package dev.queencell.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.ZonedDateTime;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/** Tests that the JSON codec returns the values that were sent, or fails. */
class CodecTest {
  record Times(OffsetDateTime placed, ZonedDateTime due, OffsetTime opens, Instant at) {}

  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Numbers(
      long cents,
      Integer count,
      short small,
      byte tiny,
      BigInteger big,
      float ratio,
      long[] series,
      List<Long> list) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes(@JsonSubTypes.Type(value = Price.class, name = "price"))
  interface Event {}

  record Price(long cents) implements Event {}

  private static <T> T read(String json, Class<T> type) throws IOException {
    return Codec.json(type).decode(json.replace('\'', '"').getBytes(UTF_8));
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", "{\"cents\":null}"})
  void aPrimitiveWithoutAValueIsZeroWithAnApplicationsMapperToo(String json) throws IOException {
    record Charge(long cents) {}
    var codec = Codec.json(JsonMapper.shared(), Charge.class);
    assertEquals(new Charge(0), codec.decode(json.getBytes(UTF_8)));
  }

  @Test
  void timesKeepTheirOffsetsAndZones() throws IOException {
    var sent =
        new Times(
            OffsetDateTime.parse("2027-01-01T00:30+01:00"),
            ZonedDateTime.parse("2027-03-29T09:00+02:00[Europe/Rome]"),
            OffsetTime.parse("09:00-05:00"),
            Instant.EPOCH);
    var codec = Codec.json(Times.class);
    assertEquals(sent, codec.decode(codec.encode(sent)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'cents':19.99",
        "'cents':1e30",
        "'cents':1e999999999",
        "'count':0.5",
        "'count':3000000000",
        "'small':1.5",
        "'tiny':200",
        "'big':19.99",
        "'big':1e999999999",
        "'ratio':1e300",
        "'series':[1,2.5]",
        "'series':[null]",
        "'list':[2.5]"
      })
  void aNumberThatDoesNotFitIsRefused(String field) {
    assertThrows(IOException.class, () -> read("{" + field + "}", Numbers.class));
  }

  @Test
  void aWholeNumberFitsInAnyNotation() throws IOException {
    var got =
        read(
            "{'cents':19.0,'count':1e2,'big':2.00,'ratio':0.1,'series':[1,2.0],'list':[3.0]}",
            Numbers.class);
    assertEquals(
        List.of(19L, 100, BigInteger.TWO, 0.1f, 2L, List.of(3L)),
        List.of(got.cents(), got.count(), got.big(), got.ratio(), got.series()[1], got.list()));
    assertEquals(Long.MAX_VALUE, read("9223372036854775807", Long.class));
    assertNull(read("{'count':null}", Numbers.class).count());
  }

  record Order(@JsonAlias("no") long number, Price price, Order previous) {}

  static final class Ping {
    public String getKind() {
      return "ping";
    }
  }

  @Test
  void anObjectWithNoneOfItsTypesPropertiesIsRefused() {
    var refund = "{'payment':7,'reason':{'number':1}}";
    var refusal = assertThrows(IOException.class, () -> read(refund, Order.class));
    assertEquals(
        "the payload is no Order, since it has none of that type's properties",
        refusal.getMessage());
    assertThrows(IOException.class, () -> read(refund, Ping.class));
    var own = Codec.json(JsonMapper.shared(), Order.class);
    assertThrows(IOException.class, () -> own.decode("{\"payment\":7}".getBytes(UTF_8)));
  }

  @Test
  void anObjectOfAnOlderOrNewerSenderIsRead() throws IOException {
    var empty = new Order(0, null, null);
    assertEquals(empty, read("{}", Order.class));
    assertEquals(empty, read("{'added':1,'price':null}", Order.class));
    assertEquals(7, read("{'added':1,'no':7}", Order.class).number());
    assertEquals(empty, read("{'previous':{'added':1}}", Order.class).previous());
    assertEquals(new Price(0), read("{'kind':'price','added':1}", Event.class));
    assertEquals("ping", read("{'kind':'ping'}", Ping.class).getKind());
  }

  @Test
  void aNumberBeforeTheNameOfItsSubtypeIsCheckedToo() throws IOException {
    assertEquals(new Price(19), read("{'cents':19.0,'kind':'price'}", Event.class));
    assertThrows(IOException.class, () -> read("{'cents':19.99,'kind':'price'}", Event.class));
  }
}
