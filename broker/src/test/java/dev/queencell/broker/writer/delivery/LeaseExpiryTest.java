package dev.queencell.broker.writer.delivery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.platform.Json;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;

class LeaseExpiryTest {
  private static QueueOptions options(String changes) {
    return OptionsJson.apply(null, (ObjectNode) Json.mapper().readTree(changes), false);
  }

  /** How many leases of one message may expire unacknowledged before it is given up; or 50. */
  private static int leasesUntilGivenUp(String changes) {
    int retries = 0;
    int unanswered = 0;
    for (int leases = 1; leases < 50; leases++) {
      var decision = LeaseExpiry.decide(options(changes), true, retries, unanswered);
      if (decision.givesUp()) {
        return leases;
      }
      retries = decision.retries();
      unanswered = decision.unanswered();
    }
    return 50;
  }

  @Test
  void expiredLeasesCountUnlessOnlyFailuresDo() {
    assertEquals(8, leasesUntilGivenUp("{}"));
    assertEquals(22, leasesUntilGivenUp("{\"delivery\":\"shared\"}"));
    assertEquals(50, leasesUntilGivenUp("{\"retryLimit\":2,\"retryLimitCounts\":\"failures\"}"));
  }

  @Test
  void whereDeliveriesCountItCostsWhatAFailureDoes() {
    var counts = "\"retryLimitCounts\":\"deliveries\"";
    assertEquals(4, leasesUntilGivenUp("{" + counts + "}"));
    assertEquals(3, leasesUntilGivenUp("{\"retryLimit\":2," + counts + "}"));
    assertEquals(1, leasesUntilGivenUp("{\"retryLimit\":0," + counts + "}"));
    assertEquals(
        3, leasesUntilGivenUp("{\"retryLimit\":2,\"deadLetterQueue\":false," + counts + "}"));
  }

  @Test
  void theBoundOnExpiredLeasesIsWideAndLosesNothing() {
    assertEquals(6, leasesUntilGivenUp("{\"retryLimit\":0}"));
    assertEquals(6, leasesUntilGivenUp("{\"retryLimit\":2}"));
    assertEquals(12, leasesUntilGivenUp("{\"retryLimit\":5}"));
    var none = "\"deadLetterQueue\":false,\"dlqAfterMaxRetries\":false";
    assertEquals(50, leasesUntilGivenUp("{\"retryLimit\":2," + none + "}"));
  }

  @Test
  void aLeaseForSeveralAccusesNobodyAndHasThemComeOneByOne() {
    var deliveries = options("{\"retryLimit\":2,\"retryLimitCounts\":\"deliveries\"}");
    assertEquals(new LeaseExpiry(2, 1, true, false), LeaseExpiry.decide(deliveries, false, 2, 0));
    var wide = options("{\"retryLimit\":2}");
    assertEquals(new LeaseExpiry(0, 4, false, false), LeaseExpiry.decide(wide, false, 0, 3));
    assertEquals(new LeaseExpiry(0, 5, true, false), LeaseExpiry.decide(wide, false, 0, 4));
    assertEquals(new LeaseExpiry(0, 6, true, false), LeaseExpiry.decide(wide, false, 0, 6));
  }
}
