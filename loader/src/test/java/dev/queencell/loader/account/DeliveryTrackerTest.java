package dev.queencell.loader.account;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.loader.payload.Stamp;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class DeliveryTrackerTest {
  private static final int TENANTS = 3;
  private static final int PARTITIONS = 2;

  private static final int BATCH = 3;

  /**
   * A slow but obviously correct reference implementation of the verifier's counts, with sets and
   * lists.
   */
  private static final class Reference {
    private record Id(int tenant, int partition, long sequence) {}

    private record Sent(Id id, long confirmed, long base) {}

    final Set<Id> accepted = new HashSet<>();
    final Set<Id> seen = new HashSet<>();
    final List<Sent> order = new ArrayList<>();
    long duplicate;
    long cross;
    long outOfOrder;

    void deliver(int consumer, Stamp s) {
      var id = new Id(s.tenant, s.partition, s.sequence);
      if (consumer != s.tenant) {
        cross++;
      } else if (!seen.add(id)) {
        duplicate++;
      } else {
        outOfOrder += order.stream().anyMatch(earlier -> mustPrecede(id, earlier)) ? 1 : 0;
        order.add(new Sent(id, s.confirmed, s.base));
      }
    }

    private boolean mustPrecede(Id id, Sent later) {
      return later.id.tenant == id.tenant
          && later.id.partition == id.partition
          && ((id.sequence <= later.confirmed && accepted.contains(id))
              || (later.base <= id.sequence && id.sequence < later.id.sequence));
    }

    long missing() {
      return accepted.stream().filter(id -> !seen.contains(id)).count();
    }

    long extra() {
      return seen.stream().filter(id -> !accepted.contains(id)).count();
    }
  }

  @Property(tries = 300)
  void itsCountsAreThoseOfTheReferenceWhateverArrivesInWhateverOrder(@ForAll long seed) {
    var random = new Random(seed);
    var tracker = new DeliveryTracker(TENANTS, PARTITIONS, true);
    var reference = new Reference();
    var sent = new ArrayList<Stamp>();
    for (int i = 0; i < 400; i++) {
      if (sent.isEmpty() || random.nextInt(6) == 0) {
        push(random, tracker, reference, sent);
      } else {
        // Mostly what was sent lately, as a queue does, now and then anything.
        int from = random.nextInt(5) == 0 ? 0 : Math.max(0, sent.size() - 8);
        var stamp = sent.get(random.nextInt(from, sent.size()));
        int consumer = random.nextInt(20) == 0 ? random.nextInt(TENANTS) : stamp.tenant;
        tracker.deliver(consumer, stamp);
        reference.deliver(consumer, stamp);
      }
    }
    var totals = tracker.totals(_ -> Backlog.UNKNOWN);
    assertEquals(reference.missing(), TenantTotals.sum(totals, Column.MISSING));
    assertEquals(reference.missing(), tracker.undelivered());
    assertEquals(reference.extra(), TenantTotals.sum(totals, Column.EXTRA));
    assertEquals(reference.duplicate, tracker.duplicates());
    assertEquals(reference.cross, TenantTotals.sum(totals, Column.CROSS));
    assertEquals(reference.outOfOrder, TenantTotals.sum(totals, Column.OUT_OF_ORDER));
  }

  /** One request of a few messages; some are refused, and some requests overlap the next. */
  private static void push(
      Random random, DeliveryTracker tracker, Reference reference, List<Stamp> sent) {
    int tenant = random.nextInt(TENANTS);
    int partition = random.nextInt(PARTITIONS);
    long base = tracker.issue(tenant, partition, BATCH);
    long confirmed = tracker.confirmedThrough(tenant, partition);
    for (long sequence = base; sequence < base + BATCH; sequence++) {
      var stamp = stamp(sequence, confirmed, base);
      stamp.tenant = tenant;
      stamp.partition = partition;
      if (random.nextInt(8) > 0) {
        tracker.accept(tenant, partition, sequence);
        reference.accepted.add(new Reference.Id(tenant, partition, sequence));
      }
      sent.add(stamp);
    }
    if (random.nextInt(6) > 0) {
      tracker.conclude(tenant, partition, base, BATCH);
    }
  }

  private static Stamp stamp(long sequence, long confirmed, long base) {
    var stamp = new Stamp();
    stamp.sequence = sequence;
    stamp.confirmed = confirmed;
    stamp.base = base;
    return stamp;
  }

  @Test
  void pushesThatOverlappedHaveNoOrder() {
    var tracker = new DeliveryTracker(1, 1, true);
    tracker.issue(0, 0, 1);
    tracker.issue(0, 0, 1);
    tracker.accept(0, 0, 0);
    tracker.accept(0, 0, 1);
    assertEquals(Column.DELIVERED, tracker.deliver(0, stamp(1, -1, 1)));
    assertEquals(Column.DELIVERED, tracker.deliver(0, stamp(0, -1, 0)));
  }

  @Test
  void messagesOfOneRequestHaveTheOrderOfTheRequest() {
    var tracker = new DeliveryTracker(1, 1, true);
    tracker.issue(0, 0, 3);
    assertEquals(Column.DELIVERED, tracker.deliver(0, stamp(0, -1, 0)));
    assertEquals(Column.DELIVERED, tracker.deliver(0, stamp(2, -1, 0)));
    assertEquals(Column.OUT_OF_ORDER, tracker.deliver(0, stamp(1, -1, 0)));
  }

  @Test
  void messagesThatLeaveAsTheyArePoppedHaveNoOrderButAreCountedAllTheSame() {
    var tracker = new DeliveryTracker(1, 1, true, 1, _ -> false);
    tracker.issue(0, 0, 3);
    assertEquals(Column.DELIVERED, tracker.deliver(0, stamp(2, -1, 0)));
    assertEquals(Column.DELIVERED, tracker.deliver(0, stamp(1, -1, 0)));
    assertEquals(Column.DUPLICATE, tracker.deliver(0, stamp(1, -1, 0)));
    assertEquals(0, tracker.totals(_ -> Backlog.UNKNOWN).getFirst().get(Column.OUT_OF_ORDER));
  }

  @Test
  void aStampIsBelievedInNothing() {
    var tracker = new DeliveryTracker(1, 1, true);
    assertEquals(Column.NEVER_ISSUED, tracker.deliver(0, stamp(0, -1, 0)));
    assertEquals(Column.NEVER_ISSUED, tracker.deliver(0, stamp(-5, -1, 0)));
    var elsewhere = stamp(0, -1, 0);
    elsewhere.partition = 7;
    assertEquals(Column.NEVER_ISSUED, tracker.deliver(0, elsewhere));
    elsewhere.tenant = 99;
    assertEquals(Column.CROSS, tracker.deliver(0, elsewhere));
  }

  @Test
  void whatTheBrokerStillHoldsIsBacklogPartitionByPartition() {
    var tracker = new DeliveryTracker(1, 2, true);
    for (int partition = 0; partition < 2; partition++) {
      tracker.issue(0, partition, 10);
      for (int s = 0; s < 10; s++) {
        tracker.accept(0, partition, s);
      }
    }
    var totals = tracker.totals(_ -> new Backlog(true, 12, Map.of(0, 12L, 1, 0L))).getFirst();
    assertEquals(
        10, totals.get(Column.BACKLOG), "a partition can't hold more for us than it owes us");
    assertEquals(10, totals.get(Column.MISSING));
    assertEquals(
        List.of(new Offence("missing", 0, 1, 0), new Offence("missing", 0, 1, 1)),
        totals.offences().subList(0, 2));
  }

  @Test
  void duplicatesNeverCountAsReordering() {
    var tracker = new DeliveryTracker(1, 1, true);
    for (int s = 0; s < 3; s++) {
      tracker.issue(0, 0, 1);
      tracker.accept(0, 0, s);
      assertEquals(Column.DELIVERED, tracker.deliver(0, stamp(s, s - 1, s)));
    }
    assertEquals(Column.DUPLICATE, tracker.deliver(0, stamp(0, -1, 0)));
    assertEquals(Column.DUPLICATE, tracker.deliver(0, stamp(1, 0, 1)));
  }

  @Test
  void whatConsumersHoldUnackedDoesNotExcuseALoss() {
    var tracker = new DeliveryTracker(1, 1, true);
    tracker.issue(0, 0, 10);
    for (int s = 0; s < 10; s++) {
      tracker.accept(0, 0, s);
    }
    for (int s = 0; s < 4; s++) {
      tracker.deliver(0, stamp(s, -1, 0));
    }
    tracker.complete(0, 0, 0);
    // Three delivered ones are unacked, six were never delivered: the broker counts nine.
    assertEquals(
        6, tracker.totals(_ -> new Backlog(true, 9, Map.of(0, 9L))).getFirst().get(Column.BACKLOG));
    // It lost one of the six.
    var totals = tracker.totals(_ -> new Backlog(true, 8, Map.of(0, 8L))).getFirst();
    assertEquals(5, totals.get(Column.BACKLOG));
    assertEquals(1, totals.get(Column.MISSING));
    assertEquals(DeliveryVerdict.Kind.FAIL, DeliveryVerdict.of(totals).kind());
  }

  @Property(tries = 20)
  void aThousandMessagesInOrderTakeLessThanSixtyFourBytesEvenAboveALoss(
      @ForAll boolean firstIsLost, @ForAll @IntRange(min = 1, max = 500) int window) {
    int thousands = 300;
    var partition = new PartitionAccount(true);
    partition.issue(1);
    if (!firstIsLost) {
      partition.accept(0);
      partition.deliver(0, -1, 0);
    }
    for (long s = 1; s < thousands * 1000L; s += window) {
      // Responses overlap within a window: they arrive in reverse order.
      partition.issue(window);
      for (long back = s + window - 1; back >= s; back--) {
        partition.accept(back);
      }
      for (long next = s; next < s + window; next++) {
        partition.deliver(next, s - 1, s);
        partition.complete(next);
      }
    }
    assertTrue(partition.setBytes() < 64L * thousands, () -> partition.setBytes() + " bytes");
  }

  @Test
  void aPartitionThatWasNeverUsedTakesNoMemory() {
    var tracker = new DeliveryTracker(1, 1_000_000, true);
    tracker.issue(0, 999_999, 1);
    tracker.accept(0, 999_999, 0);
    assertEquals(1, tracker.undelivered());
    assertEquals(1, tracker.totals(_ -> Backlog.UNKNOWN).getFirst().get(Column.MISSING));
  }
}
