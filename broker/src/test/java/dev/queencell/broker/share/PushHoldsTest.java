package dev.queencell.broker.share;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PushHoldsTest {
  private static final UUID TENANT = new UUID(1, 1);
  private static final long MS = 1_000_000;
  private static final long HOLD_NANOS_MAX = 5_000 * MS;

  /** The clock wraps around during each test. */
  private long nanoTime = Long.MAX_VALUE - 20 * MS;

  private final PushHolds holds = new PushHolds(() -> 1 << 20);

  @Test
  void responsesLeaveAtTheRateOldestFirst() {
    holds.slow(TENANT, "q", 1_000, HOLD_NANOS_MAX, nanoTime);
    var turns = hold(10, 100, 0);

    pass(250);
    assertEquals(3, turns.stream().takeWhile(CompletableFuture::isDone).count());
    assertEquals(7, holds.heldNow());
    pass(700);
    assertEquals(0, holds.heldNow());
    assertEquals(10, holds.heldEver());
  }

  @Test
  void aPushWaitsUnreadUntilAnotherHasItsResponseAndWithItsHoldForThreeHoldsAtMost() {
    holds.slow(TENANT, "q", 1_000, HOLD_NANOS_MAX, nanoTime);
    var places = Stream.generate(() -> holds.unread.enter(TENANT, 8 << 20)).limit(3).toList();
    assertNull(holds.unread.enter(new UUID(2, 2), 8 << 20));
    assertEquals(2, holds.unread.waiting());

    places.getFirst().close();
    assertTrue(places.get(1).turn().isDone());
    pass(13_990);
    assertFalse(places.getLast().turn().isDone());
    pass(10);
    assertTrue(places.getLast().turn().isDone());
    assertEquals(0, holds.unread.waiting());

    assertNull(holds.hold(TENANT, "q", 100_000, 0));
    var response = holds.hold(TENANT, "q", 1, 0);
    pass(990);
    assertFalse(response.isDone());
    pass(10);
    assertTrue(response.isDone());
    holds.freeAll();
    assertNull(holds.unread.enter(TENANT, 8 << 20));
  }

  @Test
  void overduePushesAreAdmittedOnlyAsFastAsEarlierOnesAreStored() {
    holds.slow(TENANT, "q", 1_000, HOLD_NANOS_MAX, nanoTime);
    var places = Stream.generate(() -> holds.unread.enter(TENANT, 4 << 20)).limit(36).toList();

    pass(60_000);
    assertEquals(4, holds.unread.waiting());
    places.getFirst().held();
    assertEquals(3, holds.unread.waiting());
    places.getFirst().close();
    assertEquals(3, holds.unread.waiting());
    places.get(1).close();
    assertEquals(2, holds.unread.waiting());

    assertNull(holds.hold(TENANT, "q", 100_000, 0));
    var response = holds.hold(TENANT, "q", 1, 0);
    pass(990);
    assertFalse(response.isDone(), "however long a push has waited, responses are still held");
  }

  @Test
  void otherQueuesAndTenantsAndPushesWithinTheRateAreNotHeld() {
    holds.slow(TENANT, "q", 1_000, HOLD_NANOS_MAX, nanoTime);
    assertNull(holds.hold(TENANT, "other", 1, 0));
    assertNull(holds.hold(new UUID(2, 2), "q", 1, 0));
    for (int i = 0; i < 100; i++) {
      pass(10);
      assertNull(holds.hold(TENANT, "q", 9, 0));
    }
  }

  @Test
  void noResponseIsHeldBeyondTheLongestHold() {
    holds.slow(TENANT, "q", 50, HOLD_NANOS_MAX, nanoTime);
    var turns = hold(20, 1_000, 0);

    pass(4_990);
    assertFalse(turns.getLast().isDone());
    pass(10);
    assertTrue(turns.getLast().isDone());
  }

  @Test
  void theOldestResponsesLeaveWhenTheHeapIsTaken() {
    holds.slow(TENANT, "q", 50, HOLD_NANOS_MAX, nanoTime);
    var turns = hold(5, 1, 300_000);

    assertEquals(
        List.of(true, true, false, false, false),
        turns.stream().map(CompletableFuture::isDone).toList());
  }

  private List<CompletableFuture<Void>> hold(int pushes, int messages, long bytes) {
    return Stream.generate(() -> holds.hold(TENANT, "q", messages, bytes)).limit(pushes).toList();
  }

  private void pass(int ms) {
    for (int passed = 0; passed < ms; passed += 10) {
      nanoTime += 10 * MS;
      PushHolds.release(holds.due(nanoTime));
    }
  }
}
