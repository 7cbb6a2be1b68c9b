package dev.queencell.broker.engine.rule;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.rule.AckRules.AckVerdict;
import dev.queencell.broker.engine.rule.AckRules.Before;
import dev.queencell.broker.engine.rule.AckRules.Decision;
import java.util.Arrays;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AckRulesTest {
  private static final long NO_SIGNAL = Long.MAX_VALUE;
  private static final Before BEFORE = before(0, 3, true, false);

  private static Before before(int retries, int limit, boolean deadLetters, boolean deliveries) {
    return new Before(9, true, 14, retries, limit, deadLetters, deliveries);
  }

  private static Decision decide(Before before, Object... offsetsAndStatuses) {
    var offsets = new long[offsetsAndStatuses.length / 2];
    var statuses = new AckStatus[offsets.length];
    for (int i = 0; i < offsets.length; i++) {
      offsets[i] = (Integer) offsetsAndStatuses[2 * i];
      statuses[i] = (AckStatus) offsetsAndStatuses[2 * i + 1];
    }
    return AckRules.decide(before, offsets, statuses);
  }

  @Test
  void theHighestCompletedOffsetCompletesWhatIsBelow() {
    var decision = decide(BEFORE, 12, AckStatus.COMPLETED);
    assertEquals(new Decision(12, false, false, 0, -1, NO_SIGNAL, AckStatus.COMPLETED), decision);
  }

  @Test
  void theWholeBatchEndsTheLease() {
    var decision = decide(BEFORE, 14, AckStatus.COMPLETED);
    assertEquals(new Decision(14, true, true, 0, -1, NO_SIGNAL, AckStatus.COMPLETED), decision);
  }

  @Test
  void completedOffsetsAboveTheSignalAreNotHonoured() {
    var decision =
        decide(BEFORE, 10, AckStatus.COMPLETED, 12, AckStatus.FAILED, 13, AckStatus.COMPLETED);
    assertEquals(new Decision(10, true, false, 1, -1, 12, AckStatus.FAILED), decision);
  }

  @Test
  void aRetryChargesNothing() {
    assertEquals(0, decide(BEFORE, 10, AckStatus.RETRY).retries());
  }

  @Test
  void aRetryIsChargedWhereDeliveriesCountAndDeadLettersInTheEnd() {
    assertEquals(1, decide(before(0, 3, true, true), 10, AckStatus.RETRY).retries());
    var spent = decide(before(3, 3, true, true), 10, AckStatus.RETRY);
    assertEquals(new Decision(10, true, true, 0, 10, 10, AckStatus.RETRY), spent);
  }

  @Test
  void theNextMessageGetsAllItsRetries() {
    var spent = before(3, 3, true, false);
    assertEquals(0, decide(spent, 10, AckStatus.COMPLETED).retries());
    var next = decide(spent, 10, AckStatus.COMPLETED, 11, AckStatus.FAILED);
    assertEquals(new Decision(10, true, false, 1, -1, 11, AckStatus.FAILED), next);
  }

  @Test
  void theBudgetIsSpentOnTheFailureAfterTheLimit() {
    var spent = before(3, 3, true, false);
    assertEquals(
        new Decision(11, true, true, 0, 11, 11, AckStatus.FAILED),
        decide(spent, 11, AckStatus.FAILED));
    var dropping = before(3, 3, false, false);
    assertEquals(
        new Decision(11, true, true, 0, -1, 11, AckStatus.FAILED),
        decide(dropping, 11, AckStatus.FAILED));
  }

  @Test
  void atOneOffsetTheStrongestSignalWins() {
    var decision = decide(BEFORE, 11, AckStatus.RETRY, 11, AckStatus.DLQ, 11, AckStatus.FAILED);
    assertEquals(11, decision.deadLetter());
  }

  @Test
  void acknowledgementsOfOneIdArePairedWithItsMessagesInOrder() {
    var messages = List.of(3L, 5L, 9L);
    assertArrayEquals(new long[] {3, 5}, AckRules.pair(2, messages, 2));
    assertArrayEquals(new long[] {5, 9}, AckRules.pair(2, messages, 4));
    assertArrayEquals(new long[] {AckRules.BELOW_CURSOR, 5, 9}, AckRules.pair(3, messages, 4));
    assertArrayEquals(new long[] {3, 5, 9, 9}, AckRules.pair(4, messages, 2));
    assertArrayEquals(new long[] {AckRules.BELOW_CURSOR, 5, 9}, AckRules.pair(3, messages, 3));
    assertArrayEquals(new long[] {5, 9}, AckRules.pair(2, messages, 3));
  }

  @Test
  void failuresAreForgottenOnceTheFirstMessageIsCompleted() {
    var failedTwice = before(2, 3, true, false);
    assertEquals(0, decide(failedTwice, 13, AckStatus.COMPLETED).retries());
    assertEquals(0, decide(failedTwice, 14, AckStatus.COMPLETED).retries());
    assertEquals(2, decide(failedTwice, 10, AckStatus.GIVE_BACK).retries());
    assertEquals(
        0, decide(failedTwice, 10, AckStatus.COMPLETED, 11, AckStatus.GIVE_BACK).retries());
  }

  /**
   * Every status at every place: in front of the signal, at it, behind it, at or below the cursor,
   * nowhere, beyond the lease. Nothing but a weaker status can stand at a signal's place, and
   * nothing but a completed one in front of it.
   */
  @ParameterizedTest
  @CsvSource({
    "COMPLETED, DONE, CONTRADICTED, BEHIND_FAILURE, DONE_BEFORE, UNKNOWN, BEYOND_LEASE",
    "RETRY,         , DONE,         DONE,           TOO_LATE,    UNKNOWN, BEYOND_LEASE",
    "FAILED,        , DONE,         DONE,           TOO_LATE,    UNKNOWN, BEYOND_LEASE",
    "DLQ,           , DONE,         BEHIND_FAILURE, TOO_LATE,    UNKNOWN, BEYOND_LEASE",
  })
  void anAcknowledgementReportsWhatBecomesOfItsMessage(
      AckStatus status,
      AckVerdict inFront,
      AckVerdict atIt,
      AckVerdict behind,
      AckVerdict below,
      AckVerdict nowhere,
      AckVerdict beyond) {
    for (var signal : List.of(AckStatus.RETRY, AckStatus.FAILED, AckStatus.DLQ)) {
      var decision = decide(BEFORE, 12, signal, 13, status);
      assertEquals(behind, decision.verdict(13, status));
      assertEquals(AckVerdict.DONE, decision.verdict(12, signal));
      assertEquals(atIt, decide(BEFORE, 12, signal, 12, status).verdict(12, status));
      if (inFront != null) {
        assertEquals(inFront, decision.verdict(11, status));
      }
      assertEquals(below, decision.verdict(AckRules.BELOW_CURSOR, status));
      assertEquals(nowhere, decision.verdict(AckRules.UNKNOWN, status));
      assertEquals(beyond, decision.verdict(AckRules.BEYOND_LEASE, status));
    }
  }

  @Property
  void theCursorNeverGoesBackAndNeverPassesWhatWasNamed(
      @ForAll @Size(max = 8) List<@IntRange(min = 10, max = 14) Integer> offsets,
      @ForAll @Size(max = 8) List<AckStatus> statuses,
      @ForAll boolean countsDeliveries) {
    int n = Math.min(offsets.size(), statuses.size());
    var named = offsets.stream().limit(n).mapToLong(Integer::longValue).toArray();
    var before = before(0, 3, true, countsDeliveries);
    var decision = AckRules.decide(before, named, statuses.subList(0, n).toArray(AckStatus[]::new));
    assertTrue(decision.committed() >= before.committed());
    long highest = Arrays.stream(named).max().orElse(before.committed());
    assertTrue(decision.committed() <= highest);
    boolean signalled = statuses.subList(0, n).stream().anyMatch(s -> s != AckStatus.COMPLETED);
    assertEquals(signalled || decision.committed() == 14, decision.release());
    for (int i = 0; i < n; i++) {
      if (statuses.get(i) == AckStatus.COMPLETED) {
        boolean done = decision.verdict(named[i], AckStatus.COMPLETED).isDone();
        assertTrue(!done || named[i] <= decision.committed(), "what is done never comes again");
      }
    }
  }
}
