package dev.queencell.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.platform.Settings;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the limits of a proxy that has too few file descriptors for 1,000 connections. */
class ConnectionLimitsTest {
  @ParameterizedTest
  @CsvSource({"1000, 1000, 800", "960, 960, 800", "400, 400, 350"})
  void longPollsLeaveConnectionsForPushes(int openable, int connectionsMax, long parkedMax) {
    var settings =
        Map.of(
            "QUEENCELL_STATE_URL", "http://127.0.0.1:1",
            "QUEENCELL_EDGE_TOKEN", TenantState.EDGE_TOKEN,
            "QUEENCELL_PROXY_MAX_CONNECTIONS", "1000");

    var policy = ProxyConfig.read(new Settings(settings)).policy().within(openable);

    assertEquals(connectionsMax, policy.connectionsMax());
    assertEquals(parkedMax, policy.cellParkedMax());
  }
}
