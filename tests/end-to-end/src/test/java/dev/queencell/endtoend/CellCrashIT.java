package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Await;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Tests the built jars under load, through restarts, kills, a failover and moves between the cells
 * "bench" and "second". The loader accounts for every message.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class CellCrashIT {
  private static final Duration DEADLINE = Duration.ofMinutes(3);

  /** The messages of a pop whose response was lost come again after this time. */
  private static final int SHORT_LEASE_SECONDS = 6;

  private static final int LEASE_SECONDS_BEYOND_THE_TEST = 3_600;
  private static final int PRODUCERS_WITHOUT_IDS = 32;

  private static CellProcesses cell;

  @TempDir Path folder;

  @BeforeAll
  static void start(@TempDir Path home) throws SQLException {
    var proxySettings = new HashMap<>(CellProcesses.SHARED_HOST);
    // On a busy machine, a broker's start can outlast the default.
    proxySettings.put("QUEENCELL_PROXY_BROKER_WAIT_MS", Long.toString(DEADLINE.toMillis()));
    cell = CellProcesses.ofBuiltJars(home, proxySettings);
    cell.addCell("second");
  }

  @AfterEach
  void interruptLoads() {
    cell.interruptLoads();
  }

  @AfterAll
  static void stop() {
    cell.close();
  }

  @Test
  void aRestartOfTheBrokerFailsNoRequestAndTheLatencyCountsTheWait() {
    var load = new VerifiedLoad(cell, folder, LEASE_SECONDS_BEYOND_THE_TEST);
    var awayMs = new AtomicLong();
    load.survives(
        "a restart of the broker",
        () -> {
          cell.broker.terminate();
          cell.broker.exitCode(DEADLINE);
          long goneNanos = System.nanoTime();
          cell.startBroker();
          awayMs.set((System.nanoTime() - goneNanos) / 1_000_000);
        });

    double longestMs = load.finishUndisturbed().at("/pushLatencyMs/max").doubleValue();
    assertTrue(
        longestMs > awayMs.get() / 2.0,
        "%.0f ms at most, though the broker was away for %s".formatted(longestMs, awayMs));
  }

  @Test
  void aClusterMovesBackAndForthBesideItsNeighbourWithoutAFailedRequest() throws SQLException {
    var load = new VerifiedLoad(cell, folder, LEASE_SECONDS_BEYOND_THE_TEST);
    var moving = load.tenants.getFirst();
    for (var to : List.of("second", "bench", "second", "bench")) {
      load.survives("a move to " + to, () -> move(moving, to));
    }

    load.finishUndisturbed();
    try (var session = cell.messages.dataSource("second").getConnection();
        var query = session.prepareStatement("SELECT FROM queen.queues WHERE tenant = ?::uuid")) {
      query.setString(1, moving.get("brokerTenantUuid").asString());
      assertFalse(query.executeQuery().next(), "the former cell has kept a queue");
    }
  }

  /** Runs last, since it leaves {@code cell.broker} a standby. */
  @Test
  @Order(Order.DEFAULT + 1)
  void noMessageIsLostThroughAKillOfEachProcessAFailoverAndAMove() {
    var load = new VerifiedLoad(cell, folder, SHORT_LEASE_SECONDS);
    load.survives(
        "a kill of the broker",
        () -> {
          cell.broker.kill9();
          cell.startBroker();
        });
    load.survives("a kill of the tenant state", () -> cell.state.kill9());
    load.survives(
        "a kill of the proxy, with usage that it could not hand over",
        () -> {
          cell.proxy.kill9();
          cell.startState();
          cell.startProxy();
        });
    load.survives("a kill of PostgreSQL", CellCrashIT::killPostgresUntilPushesAreSpooled);
    load.survives("a failover to the standby", CellCrashIT::failOverUnderPushesWithoutIds);
    load.survives("a move", () -> move(load.tenants.getFirst(), "second"));

    assertBilled(load, load.finish().get("tenants"));
  }

  private static void move(JsonNode tenant, String to) {
    var cluster = tenant.get("cluster").asString();
    assertEquals(
        "0 %s is on cell %s".formatted(cluster, to),
        cell.tenantCommand("move %s %s".formatted(cluster, to)));
  }

  private static void killPostgresUntilPushesAreSpooled() {
    var broker = cell.client(cell.brokerUrl());
    cell.messages.kill9();
    Await.until(
        "pushes are spooled",
        DEADLINE,
        () -> broker.getOk("status/buffers").get("pending").asInt() > 0);
    cell.messages.start();
  }

  /** The proxy repeats the pushes in flight at the standby, which must store each once. */
  private static void failOverUnderPushesWithoutIds() {
    var standby = cell.client(cell.addStandby().awaitReady().toString());
    CellProcesses.awaitRole(standby, "standby");
    var tenant = cell.newTenant("without-ids", "bench");
    var bare = tenant.configure("bare", "{'dedupWindowSeconds':0}");
    assertEquals(0, bare.findValue("dedupWindowSeconds").asInt());

    long confirmed = pushUntil(tenant, cell.broker::kill9);

    CellProcesses.awaitRole(standby, "owner");
    // The former owner may have spooled pushes, which it now hands to the new one.
    cell.startBroker();
    for (var queue : List.of("plain", "bare")) {
      LongSupplier total =
          () -> tenant.getOk("resources/queues/" + queue).at("/totals/total").asLong();
      Await.until("the spools are stored", DEADLINE, () -> total.getAsLong() >= confirmed);
      assertEquals(confirmed, total.getAsLong(), queue);
    }
  }

  /**
   * Pushes to a queue with a deduplication window and to one without, until a fault has met pushes
   * in flight. Returns the number of pushes, of which none may fail.
   */
  private static long pushUntil(ApiClient tenant, Runnable fault) {
    var push = "{'items':[{'queue':'plain','payload':1},{'queue':'bare','payload':2}]}";
    var confirmed = new AtomicLong();
    var goesOn = new AtomicBoolean(true);
    var failures = new ConcurrentLinkedQueue<String>();
    try (var producers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < PRODUCERS_WITHOUT_IDS; i++) {
        producers.execute(() -> {
          while (goesOn.get() && failures.isEmpty()) {
            var response = tenant.post("push", push).body();
            if (response.matches("(.*\"status\":\"(queued|buffered)\"){2}.*")) {
              confirmed.incrementAndGet();
            } else {
              failures.add(response);
            }
          }
        });
      }
      try {
        Await.until(
            "pushes flow",
            DEADLINE,
            () -> confirmed.get() > 10 * PRODUCERS_WITHOUT_IDS || !failures.isEmpty());
        fault.run();
      } finally {
        goesOn.set(false);
      }
    }
    assertEquals("[]", failures.toString());
    return confirmed.get();
  }

  /**
   * A killed proxy may or may not have counted its requests in flight. So each confirmed push is
   * billed, and none that is not stored; and deliveries are billed up to the batches of lost pops.
   */
  private static void assertBilled(VerifiedLoad load, JsonNode accounts) {
    var stored = load.tenants.stream().map(load::stored).toList();
    cell.stopProxy();
    assertEquals(List.of(), cell.spooled());
    for (int i = 0; i < stored.size(); i++) {
      var account = accounts.get(i);
      var told = Metered.told(account);
      var billed = Metered.of(cell, load.tenants.get(i).get("clusterId").asString());
      var counts = "%s with %d stored, for %s".formatted(billed, stored.get(i), account);
      long lostPops = account.at("/causes/popsLost").asLong() + VerifiedLoad.CONSUMERS;
      assertTrue(told.pushed() <= billed.pushed() && billed.pushed() <= stored.get(i), counts);
      assertTrue(stored.get(i) <= told.pushed() + account.get("failed").asLong(), counts);
      assertTrue(told.delivered() <= billed.delivered(), counts);
      assertTrue(
          billed.delivered() <= told.delivered() + lostPops * VerifiedLoad.POP_BATCH, counts);
    }
  }
}
