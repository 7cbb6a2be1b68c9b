package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.proxy.edge.InFlightWindow.Step;
import dev.queencell.proxy.edge.WindowAccounts.Kind;
import dev.queencell.proxy.edge.WindowAccounts.Load;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class InFlightWindowTest {
  private static final int KIB = 1024;
  private static final int MIB = KIB * KIB;
  private static final long WAIT_MS = 28_000;

  private long nowNs;
  private long cpuTimeNs;
  private final List<Runnable> sweeps = new ArrayList<>();
  private final InFlightWindow window =
      new InFlightWindow(1, () -> nowNs, () -> cpuTimeNs, sweeps::add);

  /** The requests that have entered and not ended, oldest first. */
  private final ArrayDeque<Request> running = new ArrayDeque<>();

  private final class Request {
    final String tenant;
    final Kind kind;
    final long bytes;
    final InFlightWindow.Place place;
    boolean hasEntered;
    boolean isLate;

    Request(String tenant, Kind kind, long bytes) {
      this.tenant = tenant;
      this.kind = kind;
      this.bytes = bytes;
      this.place = window.place(tenant, kind);
    }

    Request begin(Step step) {
      hasEntered = false;
      if (place.tryEnter(step, bytes)) {
        entered();
      } else {
        place.await(WAIT_MS, this::entered, () -> isLate = true);
      }
      return this;
    }

    private void entered() {
      hasEntered = true;
      running.add(this);
    }

    void end(long responseBytes) {
      running.remove(this);
      place.leave(bytes, responseBytes);
    }
  }

  @BeforeEach
  void twoTenantsHaveCalled() {
    push("first", 1).end(0);
    push("second", 1).end(0);
  }

  @Test
  void smallAndModestRequestsPassTheLargeBodiesOfTwentyTenants() {
    IntStream.range(0, 40).forEach(n -> push("busy" + n % 20, 2 * MIB));

    assertEquals(1, running.size());
    assertTrue(push("light", 16 * KIB).hasEntered);
    assertTrue(push("modest", 100 * KIB).hasEntered);
    assertTrue(call("busy0", Kind.SETTLE, KIB).hasEntered);
    assertEquals(39, window.waiting());
  }

  @Test
  void aTenantsFloodOfSmallPushesWaitsButNotItsAcknowledgement() {
    push("busy", 2 * MIB);
    push("other", 2 * MIB);
    var flood = IntStream.range(0, 1_000).mapToObj(_ -> push("flood", 100)).toList();

    assertTrue(running.size() < 100, running.size() + " in flight");
    assertTrue(call("flood", Kind.SETTLE, 100).hasEntered);
    int waiting = window.waiting();
    flood.getFirst().end(0);
    assertEquals(waiting - 1, window.waiting());
  }

  @Test
  void neitherConnectionsNorLargerBodiesBuyALargerShare() {
    IntStream.range(0, 200).forEach(_ -> push("wide", 200 * KIB));
    IntStream.range(0, 2).forEach(_ -> push("large", 2 * MIB));
    IntStream.range(0, 8).forEach(_ -> push("narrow", 200 * KIB));

    var moved = serve(4_000);
    long least = moved.values().stream().min(Long::compare).orElseThrow();
    assertEquals(3, moved.size());
    moved.values().forEach(bytes -> assertTrue(bytes < 1.3 * least, moved::toString));
  }

  @Test
  void aTenantThatHasReceivedMoreGoesAfterOneThatHasSentLess() {
    call("reader", Kind.POP, 0).end(2 * MIB);
    push("writer", MIB).end(0);
    var holder = push("holder", MIB);
    push("reader", MIB);
    push("writer", MIB);
    holder.end(0);

    assertEquals(List.of("writer"), running.stream().map(request -> request.tenant).toList());
  }

  @Test
  void aLightTenantsLargeBodyGoesBeforeACrowdThatHasJustArrived() {
    push("light", 400 * KIB).end(0);
    push("light", 1).end(0);
    var holder = push("holder", 2 * MIB);
    IntStream.range(0, 160).forEach(n -> push("busy" + n % 20, 300 * KIB));
    var light = push("light", 300 * KIB);

    holder.end(0);

    assertTrue(light.hasEntered);
  }

  @Test
  void smallPushesBuyNoLargerShareOfAWindowThatStaysFull() {
    IntStream.range(0, 100).forEach(_ -> push("busy", 2 * MIB));
    IntStream.range(0, 6).forEach(_ -> passMs(500));
    push("cunning", 1).end(0);
    var cunning = push("cunning", 800 * KIB);
    var modest = push("modest", 300 * KIB);

    running.getLast().end(0);

    assertTrue(modest.hasEntered);
    assertFalse(cunning.hasEntered);
  }

  @Test
  void halfAsManyLargeBodiesAreInFlightWhileALightTenantPushes() {
    IntStream.range(0, 20).forEach(n -> push("busy" + n, 200 * KIB));
    assertEquals(3, running.size());
    while (!running.isEmpty()) {
      running.element().end(0);
    }

    passMs(3_000);
    push("heavy", MIB).end(0);
    push("heavy", 1).end(0);
    IntStream.range(0, 20).forEach(n -> push("busy" + n, 200 * KIB));
    assertEquals(6, running.size());
  }

  @ParameterizedTest
  @CsvSource({"15000, 1", "1000, 4"})
  void fewSmallBodiesAreInFlightWhileALightTenantPushesToABusyCell(int bytes, int bypassingEach) {
    cpuTimeNs += 400_000_000;
    passMs(1_000);
    IntStream.range(0, 512).forEach(n -> push("busy" + n % 8, bytes));

    assertEquals(32 + 8 * bypassingEach, running.size());
    assertTrue(push("light", bytes).hasEntered);
  }

  @Test
  void manySmallBodiesMayWaitForADistantDatabase() {
    cpuTimeNs += 100_000_000;
    passMs(1_000);
    IntStream.range(0, 320).forEach(_ -> assertTrue(push("busy", KIB).hasEntered));
  }

  @Test
  void aHugeBodyGetsItsTurnAmongManySmallerOnes() {
    IntStream.range(0, 400).forEach(n -> push("busy" + n % 100, 100 * KIB));
    push("huge", 60 * MIB);

    assertTrue(serve(6_000).containsKey("huge"));
  }

  @Test
  void aTenantsPopsGoBeforeItsPushesButDoNotStarveThem() {
    call("busy", Kind.POP, 0).end(2 * MIB);
    var holder = push("other", 2 * MIB);
    var push = push("busy", 2 * MIB);
    IntStream.range(0, 3).forEach(_ -> call("busy", Kind.POP, 0));
    holder.end(0);

    int pops = 0;
    while (!push.hasEntered) {
      assertEquals(List.of(Kind.POP), running.stream().map(request -> request.kind).toList());
      passMs(100);
      call("other", Kind.SETTLE, 1).end(0);
      running.element().end(2 * MIB);
      call("busy", Kind.POP, 0);
      pops++;
    }
    assertEquals(50, pops);
  }

  @ParameterizedTest
  @CsvSource({"TRANSFER, 100", "LONG_POLL, 10", "CALL, 600"})
  void aSlowUploadAParkedPopAndAStuckCallLoseTheirPlaces(Step step, long withinMs) {
    new Request("slow", Kind.OTHER, 4 * MIB).begin(step);
    var next = push("next", MIB);

    assertFalse(next.hasEntered);
    passMs(withinMs);
    assertTrue(next.hasEntered);
  }

  @Test
  void aLargeResponseTakesAPlaceWhichASlowReaderLoses() {
    call("slow", Kind.POP, 0).place.streams(4 * MIB);
    var next = push("next", MIB);

    assertFalse(next.hasEntered);
    assertEquals(0, window.callUse().used());
    passMs(100);
    assertTrue(next.hasEntered);
  }

  @Test
  void aBodyThatArrivesInTimeKeepsItsPlaceAndALateOneWaitsForAnother() {
    var late = new Request("slow", Kind.PUSH, 2 * MIB).begin(Step.TRANSFER);
    var prompt = new Request("fast", Kind.PUSH, 2 * MIB).begin(Step.TRANSFER);
    passMs(50);

    assertFalse(late.begin(Step.CALL).hasEntered);
    assertTrue(prompt.begin(Step.CALL).hasEntered);
    prompt.end(0);
    assertTrue(late.hasEntered);
  }

  @Test
  void aLoneTenantHasManyBodiesInFlightUntilAnotherCalls() {
    passMs(10_000);
    IntStream.range(0, 16).forEach(_ -> assertTrue(push("lone", 4 * MIB).hasEntered));

    assertTrue(push("light", 100).hasEntered);
    assertFalse(push("lone", 4 * MIB).hasEntered);
  }

  @Test
  void aWaitEndsAtItsDeadlineOrWithItsRequest() {
    IntStream.range(0, 4).forEach(_ -> call("busy", Kind.LIST, 0));
    var late = call("busy", Kind.LIST, 0);
    var gone = call("busy", Kind.LIST, 0);
    gone.place.leave();

    passMs(WAIT_MS - 200);
    assertFalse(late.isLate);
    passMs(200);
    assertTrue(late.isLate);
    assertEquals(WAIT_MS, late.place.takeWaitedMs());
    running.element().end(0);
    assertFalse(late.hasEntered || gone.hasEntered || gone.isLate);
    assertEquals(List.of(), sweeps, "nobody waits");
  }

  @Test
  void listsThatWaitAtTheBrokerHoldUpNoOtherCalls() {
    IntStream.range(0, 500).forEach(_ -> call("busy", Kind.LIST, 0));

    assertEquals(4, running.size());
    assertTrue(push("busy", 2 * MIB).hasEntered);
    assertTrue(call("busy", Kind.LIST_OF_PERSON, 0).hasEntered);
    assertTrue(call("quiet", Kind.LIST, 0).hasEntered);
    running.element().end(0);
    assertEquals(495, window.waiting());
  }

  @Test
  void callsThatHangLeaveSomeForOtherKindsAndTenants() {
    IntStream.range(0, 5_000).forEach(_ -> push("stuck", 100));
    passMs(2_000);

    assertEquals(window.callUse().capacity() / 2, window.callUse().used());
    assertTrue(call("stuck", Kind.SETTLE, 100).hasEntered);
    assertTrue(push("other", 2 * MIB).hasEntered);
  }

  @Test
  void theBusiestTenantsAreRankedByRequestsAndBytesAndThenForgotten() {
    push("documents", 10 * MIB).end(0);
    IntStream.range(0, 800).forEach(_ -> call("poller", Kind.POP, 0).end(0));
    push("light", 3 * KIB).end(0);
    passMs(10_000);

    assertEquals(
        List.of(new Load("documents", 0.1, MIB, 0), new Load("poller", 80, 0, 0)), window.loads(2));
    passMs(10_000);
    assertEquals(List.of(), window.loads(2));
  }

  @Test
  void requestsFromManyThreadsAllEnterAndLeaveNothingBehind() {
    var shared = new InFlightWindow();
    var kinds = List.of(Kind.values());
    try (var callers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < 3_000; i++) {
        var place = shared.place("t" + i % 7, kinds.get(i % kinds.size()));
        long bytes = 1L << (i % 23);
        callers.execute(() -> {
          var entered = new CompletableFuture<Void>();
          if (!place.tryEnter(Step.CALL, bytes)) {
            place.await(Long.MAX_VALUE >> 22, () -> entered.complete(null), () -> {});
            entered.join();
          }
          LockSupport.parkNanos(1);
          place.leave(bytes, bytes);
        });
      }
    }
    assertEquals(0, shared.callUse().used() + shared.waiting());
  }

  /** Ends so many pushes at 50 MB/s, each followed by another; returns each tenant's bytes. */
  private Map<String, Long> serve(int pushes) {
    var moved = new HashMap<String, Long>();
    for (int i = 0; i < pushes; i++) {
      var done = running.element();
      nowNs += 20 * done.bytes;
      moved.merge(done.tenant, done.bytes, Long::sum);
      done.end(0);
      push(done.tenant, done.bytes);
    }
    return moved;
  }

  private Request push(String tenant, long bytes) {
    return call(tenant, Kind.PUSH, bytes);
  }

  private Request call(String tenant, Kind kind, long bodyBytes) {
    return new Request(tenant, kind, bodyBytes).begin(Step.CALL);
  }

  private void passMs(long ms) {
    for (long passed = 0; passed < ms; passed += 5) {
      nowNs += TimeUnit.MILLISECONDS.toNanos(5);
      var due = List.copyOf(sweeps);
      sweeps.clear();
      due.forEach(Runnable::run);
    }
  }
}
