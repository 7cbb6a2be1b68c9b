package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.testsupport.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a proxy finds the active one of a cell's two brokers. */
class OwnerSearchIT {
  @Test
  void theProxyFollowsTheOwnerPastASilentAndADeadBroker(@TempDir Path folder) {
    try (var cell = new CellProcesses(folder, CellProcesses.SHARED_HOST)) {
      int port = Ports.free();
      var second = cell.startBroker(port, "postgres", Map.of());
      cell.control(
          "POST",
          "/api/cp/cells/bench/brokers",
          "{\"url\":\"http://127.0.0.1:%d\",\"owner_url\":\"%s\"}"
              .formatted(port, cell.brokerUrl()));
      var acme = cell.newTenant("acme", "bench");
      assertEquals("queued", acme.push("orders", "p", "first").at("/0/status").asString());

      cell.broker.pause();
      assertEquals(List.of("first"), acme.take("orders"));
      assertEquals("queued", acme.push("orders", "p", "second").at("/0/status").asString());
      assertEquals(1, cell.control("GET", "/api/cp/clusters/acme/queues", "").get("queues").size());

      cell.broker.resume();
      second.kill9();
      assertEquals(List.of("second"), acme.take("orders"));
      var health = acme.getOk("/health").toString();
      assertFalse(health.contains("127.0.0.1"), health);
    }
  }
}
