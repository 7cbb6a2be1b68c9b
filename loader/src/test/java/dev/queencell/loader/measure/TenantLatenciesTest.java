package dev.queencell.loader.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import org.junit.jupiter.api.Test;

class TenantLatenciesTest {
  private static final long MS = 1_000_000;

  @Test
  void smallTenantsThatAreAlwaysLateShowBesideALargeQuickOne() {
    var latencies = new TenantLatencies();
    assertNull(latencies.p99OverTenants());
    for (int message = 0; message < 10_000; message++) {
      latencies.record(0, 2 * MS);
    }
    for (int tenant = 1; tenant < 100; tenant++) {
      latencies.record(tenant, tenant < 98 ? 10 * MS : 10 * MS * tenant);
    }

    var p99 = latencies.p99OverTenants();
    assertEquals(100, p99.path("tenants").asInt());
    assertEquals(10, p99.path("p50").asDouble(), 0.1);
    assertEquals(980, p99.path("p99").asDouble(), 5);
    assertEquals(990, p99.path("max").asDouble(), 5);
  }
}
