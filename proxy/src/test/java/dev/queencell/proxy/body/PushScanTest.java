package dev.queencell.proxy.body;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import dev.queencell.api.json.JsonGrammar;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PushScanTest {
  @Test
  void headersDoNotMakeAPayloadLarger() {
    var found = push("{\"items\":[{\"payload\":1,\"headers\":{\"a\":\"b\"}}]}");
    assertEquals(1, found.messages().largestBytes());
  }

  @Test
  void itCountsItemsAndMeasuresPayloadsAsTheyStand() {
    var found =
        push(
            """
            {"items": [
              {"queue": "q", "payload": "ab"},
              {"queue": "q", "partition": "p", "payload": {"a":  [1, 2 ] } },
              {"queue": "r", "payload": 12345}
            ]}\
            """);
    assertEquals(3, found.messages().count());
    assertEquals(1, found.messages().largestIndex());
    assertEquals("{\"a\":  [1, 2 ] }".length(), found.messages().largestBytes());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"\"",
        "\"x\"",
        "\"\\\"\\u00e4\\\\\"",
        "\"ä€😀\"",
        "0",
        "-1.50e+3",
        "true",
        "false",
        "null",
        "[]",
        "{}",
        "[ 1 , [2] ]",
        "{\"payload\": \"inner\"}",
      })
  void aPayloadOfAnyKindIsMeasuredExactly(String payload) {
    for (var template :
        List.of(
            "{\"items\":[{\"queue\":\"q\",\"payload\":%s}]}",
            "{\"items\": [ {\"payload\" :  %s  , \"queue\":\"q\"} ] }")) {
      var found = push(template.formatted(payload));
      assertEquals(
          payload.getBytes(StandardCharsets.UTF_8).length,
          found.messages().largestBytes(),
          payload);
    }
  }

  @Property
  void anyMixOfPayloadsIsMeasuredExactly(@ForAll("payloads") List<String> payloads) {
    var items =
        payloads.stream().map(payload -> "{\"queue\":\"q\",\"payload\":" + payload + "}").toList();
    var found = push("{\"items\":[" + String.join(",", items) + "]}");
    assertEquals(payloads.size(), found.messages().count());
    long largest =
        payloads.stream()
            .mapToLong(payload -> payload.getBytes(StandardCharsets.UTF_8).length)
            .max()
            .orElse(-1);
    assertEquals(largest, found.messages().largestBytes());
  }

  @Provide
  Arbitrary<List<String>> payloads() {
    var strings =
        Arbitraries.strings().ofMaxLength(40).map(text -> Json.mapper().writeValueAsString(text));
    var numbers = Arbitraries.doubles().map(Object::toString);
    var scalars = Arbitraries.oneOf(strings, numbers, Arbitraries.of("true", "null", "{}", "[]"));
    var nested =
        scalars.list().ofMaxSize(5).map(values -> "{\"k\": [" + String.join(" ,", values) + "]}");
    return Arbitraries.oneOf(scalars, nested).list().ofMaxSize(20);
  }

  @Test
  void ofARepeatedKeyTheLastOneCounts() {
    assertEquals(1, push("{\"items\":[{},{}],\"items\":[{}]}").messages().count());
    assertEquals(
        4, push("{\"items\":[{\"payload\":1,\"payload\":\"xx\"}]}").messages().largestBytes());
  }

  @Test
  void whatFollowsTheObjectDoesNotHideIt() {
    assertEquals(1, push("{\"items\":[{\"payload\":1}]} garbage").messages().count());
  }

  @Test
  void transactionsCountFlatAndNestedPushesAndNoAcks() {
    var found =
        scan(
            """
            {"operations": [
              {"type": "push", "queue": "q", "payload": 1},
              {"type": "ack", "transactionId": "t", "partitionId": "p"},
              {"type": "push", "items": [{"queue": "r", "data": "longest"}, {"queue": "s"}]},
              {"queue": "untyped", "payload": 22}
            ]}\
            """,
            PushScan.Shape.TRANSACTION);
    assertEquals(4, found.messages().count());
    assertEquals(1, found.messages().largestIndex());
    assertEquals(9, found.messages().largestBytes());
  }

  @Test
  void theLastTypeOfAnOperationCounts() {
    var body = "{\"operations\":[{\"type\":\"ack\",\"payload\":1,\"type\":\"push\"}]}";
    assertEquals(1, scan(body, PushScan.Shape.TRANSACTION).messages().count());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", " ", "{", "{\"items\":[", "{\"items\":[{]}", "nonsense", "{\"items\" 1}"})
  void aBrokenBodyIsLeftToTheBroker(String body) {
    assertTrue(
        push(body) == null || push(body).messages().count() == 0,
        "nothing is counted in a broken body");
  }

  @ParameterizedTest
  @ValueSource(strings = {"[]", "{}", "null", "{\"items\":{}}", "{\"items\":5}", "{\"item\":[{}]}"})
  void aBodyWithoutItemsHasNone(String body) {
    assertEquals(0, push(body).messages().count());
  }

  @Test
  void aBodyInAnotherEncodingIsRefused() {
    for (var charset :
        List.of(
            StandardCharsets.UTF_16,
            StandardCharsets.UTF_16LE,
            StandardCharsets.UTF_16BE,
            StandardCharsets.UTF_32LE,
            StandardCharsets.UTF_32BE)) {
      var body = "{\"items\":[{\"payload\":1}]}".getBytes(charset);
      assertThrows(
          HttpProblem.class, () -> PushScan.scan(body, PushScan.Shape.PUSH), charset.name());
    }
  }

  @Test
  void nestingBeyondTheBoundIsRefusedAndUpToItIsNot() {
    assertEquals(1, push(nested(JsonGrammar.NESTING_MAX)).messages().count());
    assertNull(push(nested(JsonGrammar.NESTING_MAX + 1)));
  }

  @Test
  void aKeyWithHalfACharacterHidesNothing() {
    var odd = "{\"cut \\ud83d\":1}";
    var item = "{\"type\":\"push\",\"op\":\"schedule\",\"payload\":" + odd + "}";
    assertEquals(1, push("{\"items\":[" + item + "],\"note\":" + odd + "}").messages().count());
    var operations = "{\"operations\":[" + item + "]}";
    assertEquals(
        odd.length(), scan(operations, PushScan.Shape.TRANSACTION).messages().largestBytes());
    assertEquals(1, scan(operations, PushScan.Shape.TIMERS).messages().count());
    assertTrue(scan(operations, PushScan.Shape.KV).state().grows());
    assertEquals(
        1, scan("{\"messages\":[" + item + "]}", PushScan.Shape.EPHEMERAL).messages().count());
    assertEquals(
        1, scan("{\"push_items\":[" + item + "]}", PushScan.Shape.CYCLE).messages().count());
  }

  @Test
  void theStateThatACycleWritesIsNoGrowthForAPushBlock() {
    var upsert = "{\"type\":\"upsert\",\"key\":\"k\",\"value\":1}";
    var cycle = "{\"state_ops\":[" + upsert + ",{\"type\":\"delete\",\"key\":\"l\"}]}";
    assertEquals(
        new PushScan.State(false, false, false), scan(cycle, PushScan.Shape.CYCLE).state());
  }

  @Test
  void aBinaryPushIsRefusedByName() {
    assertEquals(415, assertThrows(HttpProblem.class, () -> push("QPB1")).status());
  }

  @Test
  void theScanAllocatesLittleForAUsualPush() {
    var item = "{\"queue\":\"q\",\"partition\":\"p\",\"payload\":{\"n\":1}}";
    var body =
        ("{\"items\":[" + (item + ",").repeat(999) + item + "]}").getBytes(StandardCharsets.UTF_8);
    var thread = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    assertEquals(1_000, PushScan.scan(body, PushScan.Shape.PUSH).messages().count());
    long before = thread.getCurrentThreadAllocatedBytes();
    assertEquals(1_000, PushScan.scan(body, PushScan.Shape.PUSH).messages().count());
    long bytes = thread.getCurrentThreadAllocatedBytes() - before;
    assertTrue(bytes < 2_000, "bytes: " + bytes);
  }

  @Test
  void aCutOffBodyIsNoBody() {
    assertNull(push("{\"items\":[{\"payload\":\"abc"));
  }

  private static String nested(int depth) {
    return "{\"items\":[{\"payload\":" + "[".repeat(depth) + "]".repeat(depth) + "}]}";
  }

  private static PushScan.Found push(String body) {
    return scan(body, PushScan.Shape.PUSH);
  }

  private static PushScan.Found scan(String body, PushScan.Shape shape) {
    return PushScan.scan(body.getBytes(StandardCharsets.UTF_8), shape);
  }
}
