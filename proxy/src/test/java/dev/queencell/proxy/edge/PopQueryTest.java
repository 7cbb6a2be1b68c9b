package dev.queencell.proxy.edge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PopQueryTest {
  @ParameterizedTest
  @CsvSource({
    ", false, 0",
    "batch=5, false, 0",
    "wait=false, false, 0",
    "wait=true, true, 30000",
    "wait=TRUE, true, 30000",
    "wait=1, true, 30000",
    "wait=yes, true, 30000",
    "w%61it=tr%75e, true, 30000",
    "wait=true&timeout=500, true, 500",
    "timeout=500&wait=true, true, 500",
    "wait=false&wait=true, true, 30000",
    "wait=true&wait=false, true, 30000",
    "wait=true&timeout=x, true, 30000",
    "wait=true&timeout=-5, true, 30000",
    "wait=true&timeout=1&timeout=900, true, 900",
    "await=true, false, 0",
    "wait=true&timeout=%zz, true, 30000",
    "wait, false, 0",
    "&&=&wait=true, true, 30000",
  })
  void itReadsAsLenientlyAsAnyBroker(String query, boolean waits, long timeoutMs) {
    assertEquals(new PopQuery(waits, timeoutMs), PopQuery.of(query));
  }

  @ParameterizedTest
  @CsvSource({
    ", 1",
    "wait=true&autoAck=false, 1",
    "batch=7, 7",
    "autoAck=true, 200",
    "conflation=true, 200",
    "autopilot=true, 100"
  })
  void itReservesAsManyMessagesAsTheBrokerMayDeliver(String query, long messages) {
    assertEquals(messages, PopQuery.batch(query, /* isEphemeral= */ false));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"maxWaitMs\":500} | 500",
        "{\"maxWaitMs\":500,\"minBytes\":0.0} | 0",
        "{\"maxWaitMs\":500,\"minBytes\":null} | 500",
        "{\"cut \\ud83d\":1,\"maxWaitMs\":5e2} | 500",
        "{\"maxWaitMs\":1e30} | 30000",
        "{\"maxWaitMs\": | 0",
      })
  void aFetchWaitsWheneverTheBrokerLetsItWait(String body, long waitMs) {
    assertEquals(new PopQuery(waitMs > 0, waitMs), PopQuery.ofFetch(body.getBytes(UTF_8)));
  }
}
