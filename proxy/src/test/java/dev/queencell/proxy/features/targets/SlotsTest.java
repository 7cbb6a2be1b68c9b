package dev.queencell.proxy.features.targets;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.targets.DueTarget;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SlotsTest {
  private static final int OF_CELL = 64;

  private final ArrayDeque<Slots.Turn> turns = new ArrayDeque<>();
  private Slots slots = new Slots(OF_CELL, () -> 1, _ -> this.ofPlan, turns::add);
  private long ofPlan = 10;

  private void list(int tenant, String queue, int free) {
    slots.listed(
        new DueTarget(new UUID(0, tenant), queue, 1, free, "", List.of(), Map.of(), 1, false));
  }

  /** The next turn, whose pop fills all its slots. */
  private Slots.Turn filled() {
    var turn = turns.remove();
    turn.popped(turn.slots());
    return turn;
  }

  @Test
  void aTenantHasItsPlansSlotsAndItsQueuesTakeTurnsForThem() {
    list(1, "first", 100);
    list(1, "second", 100);
    var first = filled();
    assertEquals(10, first.slots());
    assertEquals(1, filled().slots());
    first.callEnded();
    assertTrue(turns.isEmpty());

    first.callEnded();
    assertEquals("first", filled().target().queue());
    first.callEnded();
    assertEquals("second", filled().target().queue());
    assertEquals(10, slots.use().used());
  }

  @ParameterizedTest
  @CsvSource({"1, 10, 20", "2, 5, 10", "3, 4, 7"})
  void eachTargetWithoutACallGetsOneSlotUpToTwiceTheProxysPartOfThePlan(
      int proxies, int part, int twice) {
    slots = new Slots(OF_CELL, () -> proxies, _ -> ofPlan, turns::add);
    list(1, "reports", 100);
    assertEquals(part, filled().slots());
    for (int queue = part; queue < twice; queue++) {
      list(1, "q" + queue, 100);
      assertEquals(1, filled().slots());
    }
    list(1, "last", 100);
    assertTrue(turns.isEmpty());
    assertEquals(twice, slots.use().used());
  }

  @Test
  void aSlotBeyondThePlanMustFitTheProxysBudget() {
    ofPlan = OF_CELL / 2;
    list(1, "reports", 100);
    assertEquals(ofPlan, filled().slots());
    list(1, "mails", 100);
    assertTrue(turns.isEmpty());
  }

  @Test
  void tenantsWhoseCallsHangLeaveSlotsForTheNext() {
    ofPlan = Long.MAX_VALUE;
    for (int expected : new int[] {32, 16, 8, 4, 2, 1, 1}) {
      list((int) slots.use().used(), "q", 1_000);
      assertEquals(expected, filled().slots());
      assertTrue(turns.isEmpty());
    }
  }

  @Test
  void aBusyTargetWaitsForItsNextMessageAndIsForgottenWithoutOne() {
    list(1, "q", 10);
    var listed = turns.remove();
    assertFalse(listed.mayWait());
    listed.popped(1);

    var next = turns.remove();
    assertTrue(next.mayWait());
    assertEquals(2, next.slots());
    next.popped(0);
    listed.callEnded();
    assertTrue(turns.isEmpty());
    assertEquals(0, slots.use().used());
  }

  @Test
  void aWaitingRefillTakesTheNextMessageInPlaceOfAnotherPop() {
    list(1, "q", 10);
    var first = turns.remove();
    first.popped(1);
    var refill = first.refill();
    assertTrue(refill.mayWait());
    assertEquals(1, refill.slots());

    var second = turns.remove();
    second.popped(1);
    assertTrue(turns.isEmpty());

    refill.popped(1);
    turns.remove().popped(0);
    first.callEnded();
    second.refill().popped(0);
    assertTrue(turns.isEmpty());
    assertEquals(0, slots.use().used());
  }

  @Test
  void onlyAFewRefillsWaitAndNoneWithItsTenantsLastSlot() {
    list(1, "q", 10);
    var turn = filled();
    assertFalse(turn.refill().mayWait());

    turn.callEnded();
    assertTrue(turn.refill().mayWait());
    assertTrue(turn.refill().mayWait());
    assertFalse(turn.refill().mayWait());
  }

  @Test
  void aSlotIsNotRefilledWhileAnotherQueueOrTenantMayNeedIt() {
    list(1, "second", 1);
    filled();
    list(1, "first", 9);
    var turn = filled();
    list(1, "second", 10);
    assertNull(turn.refill());

    ofPlan = Long.MAX_VALUE;
    list(2, "q", 1);
    var other = turns.removeLast();
    other.popped(1);
    list(3, "q", 20);
    assertNull(other.refill());
  }

  @Test
  void aSlotIsNotRefilledAboveALoweredLimitOrForAReplacedTarget() {
    list(1, "q", 10);
    var turn = filled();
    ofPlan = 9;
    assertNull(turn.refill());

    ofPlan = 10;
    slots.listed(new DueTarget(new UUID(0, 1), "q", 2, 0, "", List.of(), Map.of(), 1, false));
    assertNull(turn.refill());
  }

  @Test
  void aPopDoesNotWaitWithItsTenantsLastSlot() {
    ofPlan = 1;
    list(1, "q", 10);
    filled().callEnded();
    assertFalse(turns.remove().mayWait());
  }

  @Test
  void aListingDuringAnEmptyPopIsNotLost() {
    list(1, "q", 10);
    var turn = turns.remove();
    list(1, "q", 10);
    assertTrue(turns.isEmpty());
    turn.popped(0);
    assertEquals(1, turns.size());
  }

  @Test
  void aListingDuringAChallengeLeadsToNoSecondOne() {
    list(1, "q", 10);
    var turn = turns.remove();
    turn.keep(1);
    assertEquals(1, slots.use().used());
    list(1, "q", 10);
    turn.challenged();
    turn.popped(0);
    assertTrue(turns.isEmpty());
  }

  @Test
  void aPopThatIsPutOffHoldsNoSlotAndComesAgain() {
    list(1, "q", 10);
    var turn = turns.remove();
    turn.putOff();
    assertEquals(0, slots.use().used());
    turn.popped(0);
    assertEquals(10, turns.remove().slots());
  }

  @Test
  void aPopOrACallThatEndsTwiceIsRefusedAndFreesNoOthersSlot() {
    list(1, "other", 5);
    filled();
    list(1, "q", 1);
    var turn = turns.remove();
    assertThrows(IllegalStateException.class, turn::callEnded);
    assertThrows(IllegalStateException.class, () -> turn.popped(2));
    turn.popped(0);
    assertThrows(IllegalStateException.class, () -> turn.popped(0));
    assertThrows(IllegalStateException.class, turn::putOff);
    assertThrows(IllegalStateException.class, turn::refill);
    assertEquals(5, slots.use().used());
  }

  @Test
  void theTargetsOfATenantWithoutSlotsAreDropped() {
    ofPlan = 0;
    list(1, "q", 10);
    assertTrue(turns.isEmpty());
    assertEquals(0, slots.queued());
  }

  @Test
  void oneTenantsDueTargetsLeaveRoomForAnothersInTheQueue() {
    for (int queue = 0; queue < 100 * OF_CELL; queue++) {
      list(1, "q" + queue, 10);
    }
    assertEquals(2 * OF_CELL, slots.queued());
    list(2, "q", 10);
    assertEquals(new UUID(0, 2), turns.getLast().target().tenant());
  }
}
