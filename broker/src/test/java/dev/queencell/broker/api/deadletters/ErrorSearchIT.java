package dev.queencell.broker.api.deadletters;

import static dev.queencell.testsupport.Message.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.SkippingBrokerCase;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Await;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/** Tests {@code errorContains} among more dead letters than one statement searches. */
@Timeout(120)
class ErrorSearchIT extends SkippingBrokerCase {
  private static final String REPLAY = "{\"queue\":\"q\",\"errorContains\":\"NEEDLE\"%s}";

  private final ApiClient client = api.asNewTenant();
  private final ApiClient neighbour = api.asNewTenant();

  /** Three needles, and two stretches of hay in which many dead letters share their time. */
  @BeforeEach
  void fill() {
    bury("needle", "a");
    buryHay(2_100);
    bury("a needle", "b");
    buryHay(SearchBudget.WINDOW_LETTERS - 1);
    bury("needles", "c");
    neighbour.push("q", "p", "theirs");
    var theirs = neighbour.pop("q", "batch=1").getFirst();
    neighbour.post("ack", theirs.ids().put("status", "dlq").put("error", "needle"));
  }

  @AfterEach
  void theNeighbourKeepsItsNeedle() {
    var found = neighbour.get("dlq?errorContains=needle").json();
    assertEquals(List.of("theirs"), found.findValuesAsString("data"));
  }

  /** Copies one dead letter, since the API would take a call for each. */
  private void buryHay(int letters) {
    bury("hay", "hay " + letters);
    var newest = client.get("dlq?limit=1").json().at("/messages/0/id").stringValue();
    var columns =
        "queue_id, partition_id, group_name, message_id, transaction_id, payload, error,"
            + " retry_count, created_at_micros, failed_at";
    DATABASE.execute(
        """
        INSERT INTO queen.dead_letters (id, message_offset, %1$s)
        SELECT gen_random_uuid(), -n, %1$s
        FROM queen.dead_letters, generate_series(2, %2$d) n WHERE id = '%3$s'\
        """
            .formatted(columns, letters, newest));
  }

  private void bury(String error, String text) {
    client.push("q", "p", text);
    var got = client.pop("q", "batch=1").getFirst();
    client.post("ack", got.ids().put("status", "dlq").put("error", error));
  }

  @Test
  void pagesAndReplaysGetEveryMatch() {
    assertEquals(List.of("c", "b", "a"), found("needle"));
    assertEquals(List.of("b"), found("needle&queue=q&offset=1&limit=1"));
    assertEquals(List.of("hay 2100"), found("hay&offset=2598"));

    assertEquals(2, moved(",\"limit\":2"));
    assertEquals(List.of("c"), found("needle"));
    assertEquals(1, moved(""));
    assertEquals(List.of("a", "b", "c"), texts(client.pop("q", "batch=9")));
  }

  @Test
  void aSearchThatRunsOutOfTimeIsRefusedAndANarrowerOneIsNot() throws Exception {
    for (var refusal :
        List.of(
            late(() -> client.get("dlq?errorContains=needle")),
            late(() -> client.post("dlq/replay", REPLAY.formatted(""))))) {
      assertEquals(400, refusal.status(), refusal.body());
      assertEquals("search_too_broad", refusal.json().get("code").stringValue());
      assertTrue(refusal.body().contains("from, to or signature"), refusal.body());
    }
    assertEquals(0, client.get("dlq/replay").json().get("jobs").size());
    var narrowed = late(() -> client.get("dlq?errorContains=needle&signature=needle"));
    assertEquals(List.of("a"), narrowed.json().findValuesAsString("data"));
  }

  /** Lets the budget pass while the call's first statement waits for a lock. */
  private static ApiResponse late(Supplier<ApiResponse> call) throws SQLException {
    try (var session = DATABASE.connect();
        var statement = session.createStatement()) {
      statement.execute("BEGIN; LOCK queen.dead_letters");
      var response = CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
      var waiting =
          "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database()"
              + " AND application_name = 'queencell-read' AND wait_event_type = 'Lock'";
      Await.until("the search waits", () -> DATABASE.number(waiting) > 0);
      host.skip(Duration.ofSeconds(6));
      statement.execute("ROLLBACK");
      return response.join();
    }
  }

  private List<String> found(String query) {
    return client.get("dlq?errorContains=" + query).json().findValuesAsString("data");
  }

  private int moved(String moreFields) {
    var job = client.post("dlq/replay", REPLAY.formatted(moreFields)).json().get("job").asString();
    Supplier<JsonNode> state = () -> client.get("dlq/replay/" + job).json();
    return Await.value("the job ends", state, now -> now.hasNonNull("endedAt"))
        .get("moved")
        .asInt();
  }
}
