package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.EdgeClient;
import dev.queencell.proxy.ForwardingFixture;
import dev.queencell.proxy.TenantState;
import dev.queencell.testsupport.Await;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests long polls through the proxy: the limit on their number, and their clients' actions during
 * the wait.
 */
class ParkedPopIT extends ForwardingFixture {
  @Test
  void aParkedPopIsGivenUpWhenItsClientLeaves() throws Exception {
    for (boolean reset : new boolean[] {false, true}) {
      int left = broker.left();
      try (var socket = call("GET", "/api/v1/pop/queue/q?wait=true&timeout=60000").open()) {
        Await.until("the pop is parked", () -> broker.parked() == 1);
        assertEquals("1.0", gauge("queencell_proxy_parked_pops"));
        if (reset) {
          socket.setSoLinger(true, 0);
        }
      }
      Await.until("the broker notices", () -> broker.left() == left + 1);
      Await.until("the slot is free", () -> gauge("queencell_proxy_parked_pops").equals("0.0"));
    }
  }

  @Test
  void aClientThatSendsItsNextRequestEarlyLosesNothing() throws Exception {
    try (var socket = call("GET", "/api/v1/pop/queue/q?wait=true").open()) {
      Await.until("the pop is parked", () -> broker.parked() == 1);
      var next =
          "GET /second HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\n\r\n"
              .formatted(tenant.host(), tenant.key());
      socket.getOutputStream().write(next.getBytes(StandardCharsets.US_ASCII));
      broker.release();
      assertEquals(204, EdgeClient.read(socket.getInputStream(), "GET").status());
      assertEquals(200, EdgeClient.read(socket.getInputStream(), "GET").status());
    }
    assertEquals("/second", broker.last().pathAndQuery());
  }

  @Test
  void theFiftyFirstParkedPopOnFreeWaitsAndALeaverFreesASlot() throws Exception {
    var free = state.tenant("free");
    state.overrides(free, "{\"max_req_per_sec\": null}");
    var parked = new ArrayList<Socket>();
    try {
      for (int i = 0; i < 50; i++) {
        parked.add(pop(free).open());
      }
      Await.until("fifty are parked", () -> broker.parked() == 50);
      var refused = pop(free).send();
      assertEquals(429, refused.status());
      assertEquals("rate_limited", refused.code());
      assertEquals("5", refused.header("retry-after"));
      // Those that don't wait, and those of others, are not concerned.
      assertEquals(204, popNow(free).status());
      parked.removeLast().close();
      Await.until("the broker notices", () -> broker.parked() == 49);
      Await.until("its slot is free", () -> gauge("queencell_proxy_parked_pops").equals("49.0"));
      parked.add(pop(free).open());
      Await.until("another one is parked", () -> broker.parked() == 50);
    } finally {
      for (var socket : parked) {
        socket.close();
      }
    }
  }

  private EdgeClient.Call pop(TenantState.Tenant whose) {
    return client.get("/api/v1/pop/queue/q?wait=true&timeout=60000").as(whose);
  }

  private EdgeClient.Response popNow(TenantState.Tenant whose) {
    return client.get("/api/v1/pop/queue/q").as(whose).send();
  }

  @Test
  void theWholeCellHasABoundOnParkedPopsToo() throws Exception {
    start(Map.of("QUEEN_PROXY_CELL_MAX_PARKED", "1"));
    var other = state.tenant("bench");
    try (var socket = pop(tenant).open()) {
      Await.until("one is parked", () -> broker.parked() == 1);
      var refused = pop(other).send();
      assertEquals(429, refused.status());
      assertTrue(refused.text().contains("the cell has no free slot"), refused::text);
      assertTrue(socket.isConnected());
    }
  }

  @Test
  void inShadowModeTheSlotIsTakenOverTheCap() throws Exception {
    start(Map.of("QUEEN_PROXY_ENFORCE", "false", "QUEEN_PROXY_CELL_MAX_PARKED", "1"));
    try (var one = pop(tenant).open();
        var two = pop(tenant).open()) {
      Await.until("both are parked", () -> broker.parked() == 2);
      assertEquals("2.0", gauge("queencell_proxy_parked_pops"));
      assertTrue(one.isConnected() && two.isConnected());
    }
  }
}
