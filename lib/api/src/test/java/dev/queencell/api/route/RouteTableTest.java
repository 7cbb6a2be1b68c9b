package dev.queencell.api.route;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RouteTableTest {
  @Test
  void noRowIsHiddenByAnEarlierOne() {
    for (var route : RouteTable.all()) {
      assertSame(route, RouteTable.find(route.method(), route.path()));
    }
  }

  @Test
  void everyDeletionListsWhatItTakes() {
    for (var route : RouteTable.all()) {
      assertTrue(!route.method().equals("DELETE") || route.takes() != null, route::toString);
    }
  }

  @Test
  void rowsThatFitOnePathAskForTheSameAccess() {
    for (var route : RouteTable.all()) {
      for (var other : RouteTable.all()) {
        var fits = other.path().replaceAll("\\{\\w+}", "[^/]+").replaceAll("<\\w+>", ".+");
        if (other.method().equals(route.method()) && route.path().matches(fits)) {
          assertEquals(route.level(), other.level(), route + " and " + other);
          assertEquals(route.routeClass(), other.routeClass(), route + " and " + other);
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "HEAD, /api/v1/dlq, GET /api/v1/dlq",
    "GET, /api/v1/kv/ns/a//b/, GET /api/v1/kv/{ns}/<key>",
    "GET, /api/v1/kv/ns/, null",
    "GET, /api/v1/timers/q, GET /api/v1/timers/{queue}",
    "DELETE, /api/v1/resources/queues/, DELETE /api/v1/resources/queues/",
    "DELETE, /api/v1/resources/queues/q/, null",
    "POST, /api/v1/%70ush, null",
    "GET, /, null",
    "OPTIONS, *, null"
  })
  void aRequestFindsItsRowOrNone(String method, String path, String row) {
    assertEquals(row, Objects.toString(RouteTable.find(method, path)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          GET    | /api/v1/pop/queue/q       | ''                                        | true
          POST   | /api/v1/resources/kv/list | {}                                        | true
          PUT    | /api/v1/kv/ns/k           | {"value":1,"expect":0}                    | false
          DELETE | /api/v1/dlq               | ''                                        | false
          POST   | /api/v1/configure         | {"queue":"q"}                             | false
          POST   | /api/v1/push              | {"items":[{"transactionId":"t"}]}         | true
          POST   | /api/v1/push              | {"items":[{"transactionId":"t"},{}]}      | false
          POST   | /api/v1/ack               | {"transactionId":"t"}                     | true
          POST   | /api/v1/ack               | {"status":"failed"}                       | false
          POST   | /api/v1/ack               | {"status":"failed","leaseId":"l"}         | true
          POST   | /api/v1/ack/batch         | {"acknowledgments":[{},{"status":"dlq"}]} | false
          POST   | /api/v1/ack/batch         | {"acknowledgments":                       | false
          """)
  void aRequestInDoubtIsRepeatedOnlyWhereThatChangesNothing(
      String method, String path, String body, boolean repeated) {
    var rule = RouteTable.find(method, path).repeat();
    assertEquals(repeated, rule.isIdempotent(body.getBytes(UTF_8)));
  }

  @Test
  void aPushWithIdsIsRepeatedAtAnySize() {
    var item = "{\"transactionId\":\"t\",\"payload\":\"" + "x".repeat(1 << 20) + "\"}";
    assertEquals(
        true, Repeat.WITH_IDS.isIdempotent(("{\"items\":[" + item + "]}").getBytes(UTF_8)));
  }
}
