package dev.queencell.proxy.upstream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OutageQueueTest {
  private static final long BYTES_MAX = 1_000;

  private final HttpCalls calls = new HttpCalls();
  private final Owners owners = new Owners(calls, replaced -> {});
  private final OutageQueue outageQueue = new OutageQueue(owners, BYTES_MAX);
  private final List<String> heard = Collections.synchronizedList(new ArrayList<>());
  private final AtomicReference<String> role = new AtomicReference<>("loading");
  private final AtomicReference<String> ownerUrl = new AtomicReference<>();
  private final AtomicInteger looks = new AtomicInteger();
  private HttpServer broker;
  private CellBrokers address;

  @BeforeEach
  void startBroker() {
    broker = broker(role, ownerUrl);
    address = new CellBrokers(List.of(new BrokerAddress("127.0.0.1", broker.port())));
  }

  @AfterEach
  void close() {
    outageQueue.close();
    broker.close();
    calls.close();
  }

  private HttpServer broker(AtomicReference<String> role, AtomicReference<String> ownerUrl) {
    return HttpServer.start(
        "127.0.0.1",
        0,
        100,
        routes -> {
          routes.get(
              "/health",
              ctx -> {
                looks.incrementAndGet();
                HttpServer.json(
                    ctx,
                    role.get().equals("loading") ? 503 : 200,
                    Json.bytes(Json.object().put("role", role.get())));
              });
          routes.get(
              "/status",
              ctx ->
                  HttpServer.json(
                      ctx, 200, Json.bytes(Json.object().put("ownerUrl", ownerUrl.get()))));
        });
  }

  private OutageQueue.Ticket enter(String tenant, String name, boolean needsOwner, long waitMs) {
    return enter(tenant, name, needsOwner, waitMs, 100);
  }

  private OutageQueue.Ticket enter(
      String tenant, String name, boolean needsOwner, long waitMs, long bytes) {
    return outageQueue.enter(
        new OutageQueue.WaitingRequest(
            address,
            tenant,
            true,
            bytes,
            needsOwner,
            System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs),
            () -> heard.add(name),
            () -> heard.add(name + " is late")));
  }

  @Test
  void tenantsTakeTurnsAndTheOldestOfEachComesFirst() {
    for (var name : List.of("a1", "a2", "a3", "b1", "b2", "c1")) {
      assertNotNull(enter(name.substring(0, 1), name, true, 20_000));
    }
    assertEquals(6, outageQueue.waiting());
    role.set("owner");
    Await.until("all go", () -> heard.size() == 6);
    assertEquals(List.of("a1", "b1", "c1", "a2", "b2", "a3"), heard);
    assertEquals(6, outageQueue.wentOn());
    assertEquals(0, outageQueue.byteUse().used());
  }

  @Test
  void aRequestThatNeedsNoOwnerGoesAsSoonAsTheBrokerResponds() {
    enter("a", "pop", true, 20_000);
    enter("a", "push behind it", false, 20_000);
    enter("b", "push", false, 20_000);
    Await.until("the pushes go", () -> heard.size() == 2);
    assertEquals(List.of("push behind it", "push"), heard);
    assertEquals(1, outageQueue.waiting());
  }

  /** Comes back each time, as one does whose broker says that it is well and refuses it. */
  private void comeAndGo(int times, AtomicInteger went) {
    outageQueue.enter(
        new OutageQueue.WaitingRequest(
            address,
            "a",
            true,
            100,
            true,
            Long.MAX_VALUE / 2 + System.nanoTime(),
            () -> {
              if (went.incrementAndGet() < times) {
                comeAndGo(times, went);
              }
            },
            () -> {}));
  }

  @Test
  void whoComesBackWaitsForTheNextLook() {
    role.set("owner");
    var went = new AtomicInteger();
    comeAndGo(5, went);
    Await.until("it went five times", () -> went.get() == 5);
    assertTrue(looks.get() >= 5, () -> "looks: " + looks);
  }

  @Test
  void aStandbyThatNamesNoAddressHoldsNobodyUp() {
    ownerUrl.set("http://127.0.0.1:99999");
    role.set("standby");
    enter("a", "first", true, 500);
    Await.until("it is late", () -> !heard.isEmpty());
    role.set("owner");
    enter("a", "second", true, 20_000);
    Await.until("the second goes", () -> heard.size() == 2);
    assertEquals(List.of("first is late", "second"), heard);
  }

  @Test
  void theOwnerIsFoundThroughAStandby() {
    var owner = broker(new AtomicReference<>("owner"), new AtomicReference<>());
    try {
      ownerUrl.set("http://127.0.0.1:" + owner.port());
      role.set("standby");
      enter("a", "pop", true, 20_000);
      Await.until("it goes", () -> !heard.isEmpty());
      assertEquals(new BrokerAddress("127.0.0.1", owner.port()), owners.of(address));
    } finally {
      owner.close();
    }
  }

  @Test
  void aRequestThatTimesOutIsNotifiedAndOneThatLeftIsNot() {
    // Holding the queue's monitor blocks its sweep until the request has left.
    synchronized (outageQueue) {
      var left = enter("a", "gone", true, 1);
      assertTrue(left.leave());
      assertFalse(left.leave());
    }
    enter("a", "pop", true, 1);
    Await.until("it is told", () -> !heard.isEmpty());
    assertEquals(List.of("pop is late"), heard);
    assertEquals(0, outageQueue.waiting());
  }

  @Test
  void oneTenantLeavesCapacityForTheOthers() {
    for (int i = 0; i < 5; i++) {
      assertNotNull(enter("a", "in", true, 20_000));
    }
    assertNull(enter("a", "out", true, 20_000));
    assertNotNull(enter("b", "in", true, 20_000));
  }

  @Test
  void aRequestThatIsLargerThanTheCapacityWaitsAndLeavesCapacityForTheOthers() {
    var large = enter("a", "large", true, 20_000, 3 * BYTES_MAX);
    assertNotNull(large);
    var small = enter("b", "small", true, 20_000);
    assertNotNull(small);
    large.leave();
    small.leave();
    assertEquals(0, outageQueue.byteUse().used());
  }

  @Test
  void theQueueHasABoundAndAClosedOneTakesNobody() {
    for (var tenant : List.of("a", "a", "a", "a", "a", "b", "b", "c", "d", "f")) {
      assertNotNull(enter(tenant, "in", true, 20_000));
    }
    assertEquals(BYTES_MAX, outageQueue.byteUse().used());
    assertNull(enter("e", "out", true, 20_000));
    assertEquals(1, outageQueue.refused());
    outageQueue.close();
    assertEquals(Collections.nCopies(10, "in is late"), heard);
    assertNull(enter("b", "out", true, 20_000));
  }
}
