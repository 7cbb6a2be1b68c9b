package dev.queencell.broker.api.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.StateCase;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that an option that selects messages either takes effect or is rejected by name. */
class MissingFeaturesIT extends StateCase {

  private final ApiClient client = cell.tenant();

  private ApiResponse send(String path, String body, String name, String value) {
    var parameter = name + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8);
    return client.send(
        body == null ? "GET" : "POST",
        path.replace("@", parameter),
        body == null ? "" : body.replace("@", "'" + name + "':" + value));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          from where | pop/queue/q?@ |
          from where | pop?namespace=n&@ |
          from where | ephemeral/pop?queue=q&@ |
          where | dlq?@ |
          where | messages?@ |
          where | analytics/queue-ops?@ |
          from where | resources/queues?@ |
          from where | timers/q?@ |
          from where | traces/names?@ |
          from where | consumer-groups/lagging?@ |
          from where | fetch?@ | {'entries':[]}
          from where | configure | {'queue':'q',@}
          from where | configure | {'queue':'q','options':{@}}
          from where | ephemeral/configure | {'queue':'q',@}
          from where | fetch | {'entries':[],@}
          from where | fetch | {'entries':[{'queue':'q','offset':0,@}]}
          from where | partitions/changed | {'entries':[{'queue':'q',@}]}
          from where | kv | [{'op':'getPrefix','ns':'n','prefix':'p',@}]
          namespace | locks | [{'op':'acquire','name':'l','ttlSeconds':60,@}]
          """)
  void anOptionThatACellLacksIsRefusedUnlessItAsksForNothing(
      String names, String path, String body) {
    for (var name : names.split(" ", -1)) {
      var refused = send(path, body, name, "{\"kind\":1}");
      assertEquals(400, refused.status(), refused.body());
      assertTrue(refused.body().contains(name + " is an option of Queen MQ"), refused.body());
      for (var nothing : List.of("null", "false", "\"\"", "[ ]", "{}")) {
        assertEquals(2, send(path, body, name, nothing).status() / 100, nothing);
      }
    }
  }

  @Test
  void anEphemeralQueueNamesTheOptionsThatStandBesideItsOptions() {
    var response = client.send("POST", "ephemeral/configure", "{'queue':'q','maxLength':5}");
    assertEquals("[\"maxLength\"]", response.json().path("ignoredOptions").toString());
  }

  @Test
  void deadLettersAreListedFromAndToATime() {
    var wire = cell.api.as(client.tenant());
    wire.push("q", "p", "poison");
    wire.ack(wire.pop("q", "").getFirst(), "dlq");
    var failedAt = Instant.parse(client.getOk("dlq").at("/messages/0/failedAt").asString());
    assertEquals(1, letters("from=" + failedAt + "&to=" + failedAt.plusMillis(1)));
    assertEquals(0, letters("from=" + failedAt.plusMillis(1)));
    assertEquals(0, letters("to=" + failedAt.minusMillis(1)));
    assertEquals(1, letters("from=0000-01-01&to=%2B999999999-01-01T00:00:00Z"));
    assertEquals(400, client.send("GET", "dlq?from=yesterday", "").status());
  }

  private int letters(String query) {
    return client.getOk("dlq?" + query).get("messages").size();
  }
}
