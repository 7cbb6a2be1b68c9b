package dev.queencell.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.warmup.SampleTraffic;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.platform.Settings;
import dev.queencell.testsupport.ApiClient;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the broker's side of the warm-up; {@link BrokerProcessIT} tests that it leaves nothing. */
@Timeout(180)
class BrokerWarmUpIT extends BrokerCase {
  private final ApiClient neighbour = api.asNewTenant();

  @Test
  void theBrokerServesEachKindOfRound() throws Exception {
    var settings =
        Map.of(
            "PG_HOST", DATABASE.host(),
            "PG_PORT", Integer.toString(DATABASE.port()),
            "PG_USER", DATABASE.user(),
            "PG_PASSWORD", DATABASE.password(),
            "PG_DB", DATABASE.database());
    var config = BrokerConfig.read(new Settings(settings));
    neighbour.push("plain0", "p0", "theirs");
    try (var open = new GatesFixture(engine)) {
      var workload = new BrokerWarmUp(config, open.gates, new SampleTraffic.Plan(60, 20));

      assertEquals(80, workload.run(() -> true));
    }
    assertEquals(List.of("theirs"), neighbour.take("plain0"), "a queue of the same name");
  }

  @Test
  void anyRequestOfATenantCountsButNoneOfTheCellsOwnServices() {
    long before = api.tenantRequests();

    api.getOk("resources/queues");
    api.as(Tenancy.DEFAULT_TENANT).getOk("resources/queues");
    assertEquals(before, api.tenantRequests());

    api.asNewTenant().getOk("resources/queues");
    assertTrue(api.tenantRequests() > before);
  }
}
