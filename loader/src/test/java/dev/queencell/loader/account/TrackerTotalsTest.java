package dev.queencell.loader.account;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.loader.payload.Stamp;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The sequences and counts from which a run gets its verdict, in written-out cases. */
class TrackerTotalsTest {
  private static Stamp stamp(int tenant, int partition, long sequence) {
    var stamp = new Stamp();
    stamp.tenant = tenant;
    stamp.partition = partition;
    stamp.sequence = sequence;
    stamp.base = sequence;
    stamp.confirmed = -1;
    return stamp;
  }

  /** Pushes single messages of tenant 0, which the broker accepts. */
  private static void push(DeliveryTracker tracker, int partition, int messages) {
    for (int i = 0; i < messages; i++) {
      tracker.accept(0, partition, tracker.issue(0, partition, 1));
    }
  }

  @Test
  void pushesAreConfirmedUpToTheFirstOneThatIsStillRunning() {
    var tracker = new DeliveryTracker(1, 1, true);
    assertEquals(0, tracker.issue(0, 0, 3));
    assertEquals(3, tracker.issue(0, 0, 3));

    tracker.conclude(0, 0, 3, 3);
    assertEquals(-1, tracker.confirmedThrough(0, 0));
    tracker.conclude(0, 0, 0, 3);
    assertEquals(5, tracker.confirmedThrough(0, 0));
  }

  @Test
  void theTotalsFollowEachMessageFromItsPushToItsAcknowledgement() {
    var tracker = new DeliveryTracker(1, 1, true);
    push(tracker, 0, 7);
    for (int sequence = 0; sequence < 3; sequence++) {
      tracker.deliver(0, stamp(0, 0, sequence));
    }
    tracker.complete(0, 0, 0);

    assertTrue(tracker.wasDelivered(stamp(0, 0, 2)));
    assertFalse(tracker.wasDelivered(stamp(0, 0, 3)));
    assertEquals(List.of(4L, 6L), List.of(tracker.open(), tracker.uncompleted()));
    var totals = tracker.totals(_ -> Backlog.UNKNOWN).getFirst();
    assertEquals(
        List.of(7L, 3L, 4L, 4L),
        Stream.of(Column.ACCEPTED, Column.DELIVERED, Column.IN_FLIGHT, Column.MISSING)
            .map(totals::get)
            .toList());
  }

  @Test
  void aHeldMessageInOnePartitionsBacklogDoesNotHideALossThere() {
    var tracker = new DeliveryTracker(1, 2, true);
    push(tracker, 0, 2);
    push(tracker, 1, 1);
    tracker.deliver(0, stamp(0, 0, 0));

    var totals = tracker.totals(_ -> new Backlog(true, 9, Map.of(0, 1L, 1, 1L))).getFirst();

    assertEquals(List.of(new Offence(Column.MISSING.text(), 0, 0, 1)), totals.offences());
    assertEquals(List.of("1 missing"), DeliveryVerdict.of(totals).reasons());
  }

  @Test
  void aHeldMessageInTheTotalBacklogDoesNotHideALossInAnotherPartition() {
    var tracker = new DeliveryTracker(1, 2, true);
    push(tracker, 0, 1);
    push(tracker, 1, 1);
    tracker.deliver(0, stamp(0, 0, 0));

    var totals = tracker.totals(_ -> new Backlog(true, 1, Map.of())).getFirst();

    assertEquals(List.of("1 missing"), DeliveryVerdict.of(totals).reasons());
  }

  @Test
  void eachReadingGroupMustReceiveAMessageAndSoMustTheStageThatItIsPassedOnTo() {
    var tracker = new DeliveryTracker(3, 1, true, 2, _ -> true);
    push(tracker, 0, 1);
    assertEquals(2, tracker.undelivered());

    assertEquals(Column.DELIVERED, tracker.deliver(1, stamp(1, 0, 0)));
    assertEquals(Column.NEVER_ISSUED, tracker.deliver(2, stamp(2, 0, 0)));
    tracker.passOn(2, 0, 0);
    assertEquals(Column.DELIVERED, tracker.deliver(2, stamp(2, 0, 0)));
    assertEquals(Column.NEVER_ISSUED, tracker.deliver(2, stamp(2, 1, 0)));
  }

  @Test
  void aFurtherChargeFailsARunThatHasPassed() {
    var passed = DeliveryVerdict.over(new DeliveryTracker(1, 1, true).totals(_ -> Backlog.UNKNOWN));

    assertEquals(DeliveryVerdict.Kind.PASS, passed.with(List.of()).kind());
    assertEquals(DeliveryVerdict.Kind.FAIL, passed.with(List.of("1 held by two workers")).kind());
  }
}
