package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests two brokers on one database: never do both write, and the proxy finds the active one. Two
 * tenants use the same names, and each must get only its own messages.
 */
class TwoBrokersIT {
  @Test
  void aFrozenOwnerIsReplacedWakesUpUnableToWriteAndTakesOverAgain(@TempDir Path folder) {
    try (var cell = new CellProcesses(folder, CellProcesses.SHARED_HOST)) {
      var standby = cell.addStandby();
      var first = cell.client(cell.brokerUrl()).as(UUID.randomUUID());
      var second = first.at(standby.awaitReady());
      var neighbour = cell.client(cell.brokerUrl()).as(UUID.randomUUID());
      var acme = cell.newTenant("acme", "bench");
      CellProcesses.awaitRole(second, "standby");
      assertEquals("queued", push(acme, "first"));
      assertEquals("queued", push(first, "before"));
      assertEquals("queued", push(neighbour, "theirs before"));

      cell.broker.pause();
      assertEquals(List.of("first"), acme.take("orders"));
      assertEquals("queued", push(acme, "second"));
      assertEquals("queued", push(second, "during"));
      assertEquals(1, cell.control("GET", "/api/cp/clusters/acme/queues", "").get("queues").size());

      cell.broker.resume();
      CellProcesses.awaitRole(first, "standby");
      // It has the owner store what it is asked to, behind what came there meanwhile.
      push(first, "after");
      push(neighbour, "theirs after");
      assertGets(List.of("before", "during", "after"), second);
      assertGets(List.of("theirs before", "theirs after"), neighbour.at(second.url()));

      standby.kill9();
      assertEquals(List.of("second"), acme.take("orders"));
      var health = acme.getOk("/health").toString();
      assertFalse(health.contains("127.0.0.1"), health);
    }
  }

  private static String push(ApiClient tenant, String text) {
    return tenant.push("orders", "p", text).at("/0/status").asString();
  }

  private static void assertGets(List<String> wanted, ApiClient tenant) {
    var got = new ArrayList<String>();
    Await.until(
        "the messages have come",
        () -> got.addAll(tenant.take("orders")) && got.size() >= wanted.size());
    assertEquals(wanted, got);
    assertEquals(List.of(), tenant.pop("orders", "batch=100"));
  }
}
