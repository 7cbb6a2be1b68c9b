package dev.queencell.broker.api.message;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.FixtureEngine;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Await;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class HeldPushTest {
  private static final UUID TENANT = new UUID(1, 1);
  private static final int BODY_BUDGET_BYTES = 512 * 1024;

  /** The larger body takes a thread. Either takes more than a third of the budget. */
  @ParameterizedTest
  @ValueSource(ints = {200_000, 400_000})
  void aHeldPushKeepsNoBudgetAndGetsTheSameResponseLater(int payloadBytes) {
    var engine = new FixtureEngine();
    var holds = engine.shares().pushHolds;
    holds.slow(TENANT, "slowed", 1, Long.MAX_VALUE / 2, 0);
    var body =
        """
        {"items":[{"queue":"free","payload":"%s"},
        {"queue":"slowed","transactionId":"t","payload":1},{"queue":"slowed","payload":2}]}\
        """
            .formatted("x".repeat(payloadBytes));
    try (var api = new ApiFixture(engine, true, 1 << 20, BODY_BUDGET_BYTES, null)) {
      var first = CompletableFuture.supplyAsync(() -> api.as(TENANT).post("push", body));
      Await.until("the answer is held", () -> holds.heldNow() == 1);

      ApiResponse neighbours;
      try {
        var unslowed = api.as(TENANT).post("push", body.replace("slowed", "slower"));
        neighbours = api.as(new UUID(2, 2)).post("push", body);
        assertEquals(List.of(201, 201), List.of(unslowed.status(), neighbours.status()));
        assertFalse(first.isDone());
      } finally {
        // Closing the client waits for the held response.
        holds.freeAll();
      }
      assertEquals(201, first.join().status());
      assertEquals(withoutIds(neighbours.body()), withoutIds(first.join().body()));
    }
  }

  private static String withoutIds(String response) {
    return response.replaceAll("[0-9a-f-]{36}", "ID");
  }
}
