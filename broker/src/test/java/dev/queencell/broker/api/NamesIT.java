package dev.queencell.broker.api;

import static dev.queencell.testsupport.Message.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.SharedEngine;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.SharedService;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests names with special characters on every route that has a name in its path. */
@Timeout(120)
class NamesIT {
  @RegisterExtension static final SharedService<SharedEngine> BROKER = SharedEngine.OF_JVM;

  private final ApiFixture api = BROKER.get().api();

  private final ApiClient client = api.asNewTenant();
  private final ApiClient neighbour = api.asNewTenant();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a|b^c[d]",
        "App\\Jobs\\SendInvoice",
        "a//b/",
        "Grüße an/alle.v2",
        "x;y=1+2",
        "100% ?#",
        "a/partitions/b",
      })
  void whatAPushTakesForANameIsFoundOnEveryRoute(String name) {
    var encoded = URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
    neighbour.push(name, name, "its own");
    everyRoute(name, encoded, encoded);
    if (!name.contains("/partitions/")) {
      // As the Python library writes it, and JavaScript's URLs a backslash.
      everyRoute(name, encoded.replace("%2F", "/").replace("%5C", "/"), encoded);
    }
    assertEquals(List.of("its own"), texts(neighbour.pop(encoded, "batch=9")));
  }

  private void everyRoute(String name, String queueInPath, String inPath) {
    client.push(name, name, name);
    var one = "/api/v1/resources/queues/" + queueInPath;
    assertEquals(name, client.get(one).json().get("name").stringValue());
    assertEquals(1, client.get(one + "/depth").json().get("pending").intValue());
    assertEquals(200, client.get("status/queues/" + queueInPath).status());
    var pop = queueInPath + "/partition/" + inPath;
    assertEquals(List.of(name), texts(client.pop(pop, "batch=9&autoAck=true")));
    var group = "batch=9&subscriptionMode=all&consumerGroup=" + inPath;
    var got = client.pop(queueInPath, group);
    assertEquals(List.of(name), texts(got));
    var ofGroup = "/api/v1/consumer-groups/" + inPath;
    assertEquals(1, client.get(ofGroup).json().size());
    var onQueue = ofGroup + "/queues/" + queueInPath;
    var beginning = Json.object().put("timestamp", "2020-01-01");
    var seek = client.post(onQueue + "/seek", beginning);
    assertEquals(1, seek.json().get("partitionsUpdated").intValue(), seek.body());
    seek = client.post(onQueue + "/partitions/" + inPath + "/seek", beginning);
    assertTrue(seek.json().get("updated").booleanValue(), seek.body());
    got = client.pop(queueInPath, group);
    assertEquals(name, got.getFirst().transactionId());
    var message = "/api/v1/messages/" + got.getFirst().partitionId() + "/" + inPath;
    assertEquals(200, client.get(message).status());
    var since = Json.object().put("subscriptionTimestamp", "2020-01-01");
    var moved = client.post(ofGroup + "/subscription", since);
    assertEquals(1, moved.json().get("rowsUpdated").intValue(), moved.body());
    assertEquals(1, client.delete(onQueue).json().get("deletedPartitions").intValue());
    assertEquals(200, client.delete(ofGroup).status());
    assertTrue(client.delete(one).json().get("existed").booleanValue());
    assertEquals(404, client.get(one).status());
  }
}
