package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests long polls that wait for a message on any queue of a namespace. */
@Timeout(120)
class DiscoveryPopsTest {
  private static final int WAIT_MS = 60_000;
  private static final int CACHE_BYTES = 1 << 20;

  private static EngineFixture cell;

  @BeforeAll
  static void open() {
    cell = EngineFixture.simulated(CACHE_BYTES);
  }

  @AfterAll
  static void close() {
    cell.close();
  }

  private static PopTicket park(String namespace, String group) {
    return cell.engine.pop(request(namespace, group, WAIT_MS));
  }

  private static PopRequest request(String namespace, String group, long waitMs) {
    return PopRequests.plain(
        TENANT, null, null, namespace, null, group, 10, 1, false, waitMs, 300, false, null);
  }

  private static List<String> texts(CompletableFuture<PopResult> pop) throws Exception {
    return EngineFixture.texts(EngineFixture.got(pop.get(30, TimeUnit.SECONDS)));
  }

  @Test
  void aWaitingPopFindsAQueueThatComesLater() throws Exception {
    cell.push("later.x", "p", "before");
    assertEquals(List.of("before"), texts(park("later", "g").result()));
    var waiting = park("later", "g").result();
    cell.push("elsewhere.x", "p", "not this");
    assertFalse(waiting.isDone());
    cell.push("later.y", "p", "this");
    assertEquals(List.of("this"), texts(waiting));
  }

  @Test
  void aWaitingPopFindsAQueueThatIsMovedIntoItsNamespace() throws Exception {
    cell.push("moves", "p", "early");
    cell.push("moved.x", "p", "other");
    assertEquals(List.of("other"), texts(park("moved", "g").result()));
    var waiting = park("moved", "g").result();
    // By then it waits: it must be woken, not just arrive late.
    cell.push("elsewhere.x", "p", "not this");
    assertFalse(waiting.isDone());
    cell.engine.configure(TENANT, "moves", "moved", "", Json.object(), false);
    assertEquals(List.of("early"), texts(waiting));
  }

  @Test
  void aPopGetsAResponseThoughTheQueueThatIsReadForItIsMovedAway() throws Exception {
    cell.push("leaves.x", "p", "x".repeat(50));
    cell.push("fills", "p", "y".repeat(CACHE_BYTES));
    long before = cell.engine.stats().coldReads();
    cell.simulation.holdReads(true);
    var pop = cell.engine.pop(request("leaves", "g", 0));
    cell.engine.configure(TENANT, "leaves.x", "elsewhere", "", Json.object(), false);
    assertEquals(before, cell.engine.stats().coldReads());
    cell.simulation.holdReads(false);
    assertTrue(cell.engine.stats().coldReads() > before);
    assertEquals(List.of(), texts(pop.result()));
  }

  @Test
  void everyGroupGetsTheMessageAndOfEachTheOneThatWaitsLongest() throws Exception {
    cell.push("fair.x", "p", "first");
    for (var group : List.of("g", "h")) {
      assertEquals(List.of("first"), texts(park("fair", group).result()));
    }
    // A lease holds what is taken, so that the next message needs a partition of its own.
    var waiting = new ArrayList<CompletableFuture<PopResult>>();
    for (var group : List.of("g", "h", "g", "h")) {
      waiting.add(park("fair", group).result());
    }
    cell.push("fair.x", "q", "second");
    assertEquals(List.of("second"), texts(waiting.get(0)));
    assertEquals(List.of("second"), texts(waiting.get(1)));
    assertFalse(waiting.get(2).isDone() || waiting.get(3).isDone());
    cell.push("fair.y", "p", "third");
    assertEquals(List.of("third"), texts(waiting.get(2)));
    assertEquals(List.of("third"), texts(waiting.get(3)));
  }

  /** Queues 1 and 3 have the higher priority. */
  @Test
  void popsThatComeTogetherAreServedByPriority() throws Exception {
    for (int i = 0; i < 4; i++) {
      var options = Json.object().put("priority", 1 + 4 * (i % 2));
      cell.engine.configure(TENANT, "ranked.q" + i, "ranked", "", options, false);
      cell.push("ranked.q" + i, "p", i % 2 == 1 ? "high" : "low");
    }
    cell.simulation.hold();
    var pops = new ArrayList<PopTicket>();
    for (int i = 0; i < 6; i++) {
      pops.add(cell.engine.pop(request("ranked", "g", 0)));
    }
    cell.simulation.release();
    var served = new ArrayList<String>();
    for (var pop : pops) {
      served.add(String.join(",", texts(pop.result())));
    }
    assertEquals(List.of("high", "high", "low", "low", "", ""), served);
  }
}
