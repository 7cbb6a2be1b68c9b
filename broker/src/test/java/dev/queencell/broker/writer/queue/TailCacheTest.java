package dev.queencell.broker.writer.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Rows.Contents;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.PartitionRow;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.span.SpanCursor;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class TailCacheTest {
  private static final long BUDGET_BYTES = 80_000;

  private static final Queue.Features NO_FEATURES =
      new Queue.Features(_ -> null, null, _ -> null, _ -> null);
  private static final int FRAME_BYTES = 856;
  private static final int SEGMENTS = 200;
  private final AtomicLong planned = new AtomicLong(BUDGET_BYTES);
  private final AtomicInteger unreadPushes = new AtomicInteger();
  private final TailCache cache = new TailCache(BUDGET_BYTES, planned::get, unreadPushes::get);
  private final Partition partition = ofNewTenant();
  private int added;

  private void addSome() {
    for (int i = 0; i < SEGMENTS; i++) {
      cache.add(partition, segment(added));
      added++;
    }
  }

  private static Partition ofNewTenant() {
    var queue =
        new Queue(
            1,
            new Queue.Key(UUID.randomUUID(), "q"),
            null,
            new MemoryAccounting(0, _ -> false),
            NO_FEATURES);
    return new Partition(queue, new PartitionRow(1, 1, "p", 0), Contents.NONE);
  }

  private Group group(long id) {
    return new Group(
        partition.queue,
        new GroupRow(id, 1, "g" + id, true, "all", 0, false, false, true, 0),
        null,
        NO_FEATURES);
  }

  private static Segment segment(int base) {
    return new Segment(base, 1, 0, new byte[FRAME_BYTES]);
  }

  @Test
  void theNewestStayWithinTheBudget() {
    addSome();
    assertEquals(BUDGET_BYTES, cache.bytes());
    assertNotNull(partition.cachedAt(added - 1));
    assertNotNull(partition.cachedAt(added - 80));
    assertNull(partition.cachedAt(added - 81));
  }

  @Test
  void aLargeSegmentStaysBehindTheNewestOnlyWhereAGroupMayReadIt() {
    var roomy = new TailCache(16 << 20, () -> 16 << 20, unreadPushes::get);
    var read = ofNewTenant();
    read.queue.groups.put("g1", group(1));
    for (int base = 0; base < 2; base++) {
      roomy.add(read, new Segment(base, 1, 0, new byte[1 << 20]));
      roomy.add(partition, new Segment(base, 1, 0, new byte[1 << 20]));
    }
    assertNotNull(read.cachedAt(0));
    assertNull(partition.cachedAt(0));
    assertNotNull(partition.cachedAt(1));
  }

  @Test
  void aTenantWithMoreThanHalfDisplacesOnlyItsOwnSegments() {
    var quiet = ofNewTenant();
    cache.add(quiet, segment(0));
    addSome();
    assertNotNull(quiet.cachedAt(0));
    assertEquals(BUDGET_BYTES, cache.bytes());
  }

  @Test
  void itFollowsTheHeapsPlanDownToAnEighth() {
    planned.set(BUDGET_BYTES);
    addSome();
    assertEquals(BUDGET_BYTES, cache.bytes());
    planned.set(BUDGET_BYTES / 2);
    addSome();
    assertEquals(BUDGET_BYTES / 2, cache.bytes());
    planned.set(0);
    addSome();
    assertEquals(BUDGET_BYTES / 8, cache.bytes());
    planned.set(BUDGET_BYTES);
    addSome();
    assertEquals(BUDGET_BYTES, cache.bytes());
  }

  @Test
  void pushesThatWaitUnreadTakeTheirCapacityFromItAndLeaveAnEighth() {
    unreadPushes.set(10);
    addSome();
    assertEquals(39_000, cache.bytes());
    unreadPushes.set(20_000);
    addSome();
    assertEquals(BUDGET_BYTES / 8, cache.bytes());
    unreadPushes.set(0);
    addSome();
    assertEquals(BUDGET_BYTES, cache.bytes());
  }

  @Test
  void theOnlySegmentStaysWhateverItsSizeAndAPartitionWithoutOneTakesMore() {
    planned.set(0);
    cache.add(partition, new Segment(0, 1, 0, new byte[(int) BUDGET_BYTES]));
    assertNotNull(partition.cachedAt(0));
    partition.uncacheBelow(1);
    assertNull(partition.cachedAt(0));
    partition.uncacheBelow(1);
    cache.add(partition, segment(1));
    assertNotNull(partition.cachedAt(1));
    assertTrue(cache.bytes() < BUDGET_BYTES);
  }

  @Test
  void onlySegmentsThatEveryGroupHasCompletedLeaveEarly() {
    partition.queue.options = QueueOptions.defaults(QueueOptions.LEASE_TIME_IMPLICIT_SECONDS);
    partition.addCursor(new SpanCursor(null, group(1), partition, 19));
    var slower = partition.addCursor(new SpanCursor(null, group(2), partition, 9));
    for (int i = 0; i < 20; i++) {
      cache.add(partition, segment(i));
    }
    assertNull(partition.cachedAt(9));
    assertNotNull(partition.cachedAt(10));

    slower.pass(14);
    cache.add(partition, segment(20));
    assertNull(partition.cachedAt(14));
    assertNotNull(partition.cachedAt(15));
  }
}
