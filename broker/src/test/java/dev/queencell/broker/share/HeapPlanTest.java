package dev.queencell.broker.share;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.share.HeapPlan.Part;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class HeapPlanTest {
  /** What the JVM reports in a cell of 4 GiB. */
  private final HeapPlan plan = new HeapPlan(776L << 20);

  @Test
  void allSizesAddUpToLessThanTheHeapWhateverTheLedgerHolds() {
    for (long mib : new long[] {123, 341, 776, 16_384}) {
      var each = new HeapPlan(mib << 20);
      for (int percent = 0; percent <= 100; percent++) {
        long used = each.ledgerBytes() * percent / 100 + 2 * HeapPlan.NAME_CACHE_BYTES;
        long sum = used;
        for (var part : Part.values()) {
          sum += each.bytes(part, each.wholeBytes(part), used);
        }
        assertTrue(sum < each.heapBytes(), mib + " MiB with the ledger at " + percent + "%");
      }
    }
  }

  @Test
  void aSettingIsTakenAsItIsWhileTheLedgerIsSmall() {
    for (var part : Part.values()) {
      assertEquals(500_000_001, plan.bytes(part, 500_000_001, 1 << 20), part.name());
    }
  }

  @Test
  void cachesShrinkBeforeAnyBudgetOfRequests() {
    long used = plan.heapBytes() * 3 / 10;

    assertEquals(125, (double) plan.bytes(Part.TAIL_CACHE, 1_000, used), 1);
    assertEquals(1_000, plan.bytes(Part.BODIES, 1_000, used));
    assertEquals(1_000, plan.bytes(Part.FETCH_WAITS, 1_000, 400_000_000));
    assertEquals(1_000, plan.bytes(Part.EPHEMERAL_WAITS, 1_000, 400_000_000));
  }

  @Test
  void aBudgetFollowsTheLedgerBothWays() {
    var shares = new Shares(plan, 1_000, () -> 0);

    shares.ledgerHolds(plan.heapBytes());
    assertEquals(500, shares.responses.freeBytes());
    shares.responses.take(UUID.randomUUID(), 1_000, 1_000).close();
    shares.ledgerHolds(0);
    assertEquals(1_000, shares.responses.freeBytes());
  }

  @Test
  void theCacheOfMessagesGivesWayToTheCachesOfNames() {
    var shares = new Shares(plan, 1_000, () -> 0);
    shares.ledgerHolds(plan.heapBytes() / 10);
    var cache = shares.budget(Part.TAIL_CACHE);
    long before = cache.getAsLong();
    shares.timerNameBytes.set(1_000);
    shares.spooledNameBytes.set(2_000);
    assertEquals(3_000, (double) (before - cache.getAsLong()), 2);
  }
}
