package dev.queencell.broker.api.message;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.api.message.WorkQueueHistory.Ack;
import dev.queencell.broker.api.message.WorkQueueHistory.Delivery;
import dev.queencell.broker.api.message.WorkQueueHistory.Renewal;
import dev.queencell.broker.api.message.WorkQueueHistory.Rules;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the checker {@link WorkQueueHistory}: a valid history passes, and each kind of violation is
 * found.
 */
class WorkQueueHistoryTest {
  private static final long LEASE = 100;
  private static final long WINDOW = 50;

  private WorkQueueHistory history = new WorkQueueHistory(new Rules(false, 2, 3, WINDOW, LEASE));

  private Delivery deliver(long offset, int attempt, long start) {
    var delivery = new Delivery("p", offset, "lease at " + start, attempt, start, start + 1);
    history.add(delivery);
    return delivery;
  }

  private void complete(Delivery delivery, long start) {
    history.add(new Ack(delivery, true, true, start, start + 1));
  }

  private void mustBeFound(String words) {
    var found = history.violations();
    assertTrue(found.stream().anyMatch(text -> text.contains(words)), found.toString());
  }

  @Test
  void aHistoryWithoutFaultPasses() {
    deliver(0, 1, 0);
    history.add(new Ack(deliver(1, 1, 2), true, null, 4, 5));
    complete(deliver(1, 2, 6), 8);
    deliver(2, 1, WINDOW);
    deliver(0, 2, LEASE);
    assertEquals(List.of(), history.violations());
    assertEquals(List.of(0L, 2L), history.open("p", 3, 2 * LEASE));
  }

  @Test
  void aSecondHolderOfARenewedLeaseIsFound() {
    history.add(new Renewal(deliver(0, 1, 0).lease(), 90, 91));
    deliver(0, 2, 150);
    mustBeFound("held by two");
  }

  @Test
  void aLeaseBeyondTheConcurrencyIsFound() {
    List.of(0, 1, 2).forEach(offset -> deliver(offset, 1, 2L * offset));
    mustBeFound("exceeded the concurrency");
  }

  @Test
  void aDeliveryBeyondTheRateIsFound() {
    List.of(0, 1, 2, 3)
        .forEach(offset -> complete(deliver(offset, 1, 9L * offset), 9L * offset + 2));
    mustBeFound("exceeded the rate");
  }

  @Test
  void aForgottenAcknowledgementAndAForgottenAttemptAreFound() {
    complete(deliver(0, 1, 0), 2);
    deliver(0, 1, 4);
    mustBeFound("came again after");
    mustBeFound("did not count");
  }

  @Test
  void anAcknowledgementOfAFormerHolderIsFound() {
    var former = deliver(0, 1, 0);
    deliver(0, 2, LEASE);
    complete(former, LEASE + 2);
    mustBeFound("has followed it");
  }

  @Test
  void aMessageThatOvertakesInAnOrderedQueueIsFound() {
    history = new WorkQueueHistory(new Rules(true, 0, 0, WINDOW, LEASE));
    complete(deliver(0, 1, 0), 9);
    deliver(1, 1, 2);
    mustBeFound("overtook the offsets [0]");
  }
}
