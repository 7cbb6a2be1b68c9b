package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.WriterMemory;
import dev.queencell.broker.writer.calls.HistoryCalls;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import dev.queencell.testsupport.RunsAlone;
import dev.queencell.testsupport.TestDatabase;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Measures the heap of an idle partition, of one with a leased message, and of an unloaded tenant.
 */
@Timeout(300)
@RunsAlone
class PartitionMemoryIT {
  private static final int PARTITIONS = 50_000;

  /** Fewer suffice here: they free megabytes more than required, and each costs a read. */
  private static final int DELETED_PARTITIONS = 10_000;

  /** Enough that {@link #NOISE_BYTES}, by which the rest of the heap varies, do not decide. */
  private static final int LONE_MESSAGES = 10_000;

  private static final int NOISE_BYTES = 2 << 20;

  private static final int TENANTS = 2_000;
  private static final int BYTES_MAX = 512;

  /** Less than any partition takes, and far more than nothing. */
  private static final int BYTES_MIN = 128;

  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  /** A start loads tenants with a backlog, which would disturb the other tests. */
  @RegisterExtension static final TestDatabase CROWDED = BrokerDatabase.migrated();

  /** PostgreSQL would plan the read of each partition anew, which takes longer than the read. */
  @BeforeAll
  static void keepPlans() {
    DATABASE.execute(
        "ALTER DATABASE %s SET plan_cache_mode = force_generic_plan"
            .formatted(DATABASE.database()));
  }

  @Test
  void anIdleResidentPartitionKeepsItsBudget() throws Exception {
    // A cache of one byte: what recent messages cost is the cache's, not the partition's.
    try (var cell = new EngineFixture(DATABASE, 1)) {
      cell.keepBacklogsInMemory();
      cell.neighbour.push("idle", "partition-1");
      cell.neighbour.pop("idle", "g");
      pushToEveryPartition(cell, PARTITIONS);
      long before = usedAfterCollection();
      cell.engine.close();
      long without = usedAfterCollection();
      long perPartition = (before - without) / PARTITIONS;
      System.out.printf(
          "%d idle partitions without a group: %d bytes each%n", PARTITIONS, perPartition);
      cell.start();
      popFromEveryPartition(cell, PARTITIONS);
      Await.until(
          "the partitions are paged out",
          () ->
              cell.engine.calls().onWriter(null, writer -> writer.directory.partitionCount())
                  < 1_100);
      long busy = usedAfterCollection();
      cell.engine.close();
      long perConsumedPartition = (busy - usedAfterCollection()) / PARTITIONS;
      System.out.printf(
          "%d finished partitions: %d bytes each%n", PARTITIONS, perConsumedPartition);
      cell.start();
      assertTrue(perConsumedPartition < BYTES_MIN / 2, perConsumedPartition + " bytes");
      assertTrue(perPartition <= BYTES_MAX, perPartition + " bytes");
      assertTrue(
          perPartition >= BYTES_MIN,
          "an ended term gives back " + perPartition + " bytes a partition");
    }
  }

  @Test
  void aDeletedPartitionGivesItsMemoryBack() throws Exception {
    try (var cell = new EngineFixture(DATABASE, 1)) {
      cell.keepBacklogsInMemory();
      cell.neighbour.push("idle", "partition-1");
      cell.neighbour.pop("idle", "g");
      pushToEveryPartition(cell, DELETED_PARTITIONS);

      long made = usedAfterCollection();
      cell.engine.deleteQueue(TENANT, "idle");
      // A queue whose pops were late stays watched for overload for two more seconds.
      Await.until(
          "the memory is given back",
          () -> made - usedAfterCollection() >= BYTES_MIN * DELETED_PARTITIONS);
      long perPartition = (made - usedAfterCollection()) / DELETED_PARTITIONS;
      System.out.printf(
          "%d deleted partitions gave back %d bytes each%n", DELETED_PARTITIONS, perPartition);
      assertTrue(perPartition >= BYTES_MIN, perPartition + " bytes");
    }
  }

  /** The worst case: each message is the only one of its partition, its lease and its caller. */
  @ParameterizedTest
  @ValueSource(strings = {"span", "shared"})
  @Breadth
  void theLedgerCountsALoneMessageWhileItIsLeasedAndAfterwards(String delivery) throws Exception {
    // All messages are cached before the first weighing, so that no pop reads.
    try (var cell = new EngineFixture(DATABASE, 64 << 20)) {
      cell.keepBacklogsInMemory();
      var options = Json.object().put("delivery", delivery).put("leaseTime", 3_000);
      cell.engine.configure(TENANT, "open", null, null, options, false);
      var items =
          IntStream.range(0, LONE_MESSAGES)
              .mapToObj(i -> new PushItem("open", "p" + i, null, null, Slice.utf8("1")));
      cell.engine.push(TENANT, items.toList());
      cell.neighbour.push("open", "p1");
      cell.neighbour.pop("open", PopRequest.QUEUE_MODE);
      popOne(cell).get(60, TimeUnit.SECONDS);
      // Cursors are paid beforehand, and a call that names one makes it.
      for (int i = 0; i < LONE_MESSAGES; i++) {
        var cursor = new GroupCommands.CursorKey(TENANT, PopRequest.QUEUE_MODE, "open", "p" + i);
        var _ = cell.groupCalls().endLease(cursor, UUID.randomUUID());
      }
      // The checkpoint of so many partitions takes megabytes, which must fall into no weighing.
      Await.until("the checkpoint is written", PartitionMemoryIT::isCheckpointed);
      var before = Weight.of(cell);
      for (int left = LONE_MESSAGES - 1; left > 0; ) {
        var pops = Stream.generate(() -> popOne(cell)).limit(Math.min(left, 500)).toList();
        for (var pop : pops) {
          left -= pop.get(60, TimeUnit.SECONDS).claims().size();
        }
      }
      var leased = Weight.of(cell).less(before);
      cell.pass(3_001_000);
      Await.until(
          "the messages have come back and are shelved",
          () -> {
            cell.pass(6_000);
            return cell.engine.calls().term().budgets().openMessages().used() == 0;
          });
      var returned = Weight.of(cell).less(before);
      cell.engine.deleteQueue(TENANT, "open");

      leased.assertCounted(delivery + ", leased");
      returned.assertCounted(delivery + ", returned");
      long perMessage = leased.heapBytes / LONE_MESSAGES;
      assertTrue(
          perMessage >= BYTES_MIN && perMessage <= Limits.OPEN_MESSAGE_BYTES,
          perMessage + " bytes");
    }
  }

  @Test
  void anUnloadedTenantWithABacklogTakesAtMostAKibibyte() {
    try (var cell = new EngineFixture(CROWDED, 1)) {
      cell.neighbour.push("orders", "p");
      cell.neighbour.pop("orders", "g");
      // The first tenants fill the buffers and the copies of series, whose sizes are fixed.
      addUnloadedTenants(cell);
      long before = usedAfterCollection();
      addUnloadedTenants(cell);
      long perTenant = (usedAfterCollection() - before) / TENANTS;
      System.out.printf("unloaded tenants: %d bytes each%n", perTenant);
      assertTrue(perTenant <= 1_024, perTenant + " bytes");
    }
  }

  private static void addUnloadedTenants(EngineFixture cell) {
    var calls = cell.engine.calls();
    var items = Collections.nCopies(2, new PushItem("orders", "p", null, null, Slice.utf8("1")));
    for (int made = 0; made < TENANTS; made += 250) {
      var tenants = Stream.generate(UUID::randomUUID).limit(250).toList();
      var limits = "{\"plan\":\"free\",\"default_retention_seconds\":86400}";
      tenants.forEach(tenant -> calls.admit(tenant, TenantLimits.parse(limits)));
      tenants.stream()
          .map(tenant -> cell.engine.startPush(tenant, items, QueueCaps.NONE))
          .toList()
          .forEach(EngineResults::await);
      tenants.stream()
          .map(tenant ->
              PopRequests.plain(
                  tenant, "orders", null, null, null, "g", 1, 1, true, 0, 0, false, null))
          .map(pop -> cell.engine.pop(pop).result())
          .toList()
          .forEach(EngineResults::await);
      WriterMemory.unloadAll(calls, tenants);
    }
    // The counts of the last two minutes are bounded, but their size depends on where a minute
    // ends.
    cell.pass(60_000);
    cell.neighbour.push("orders", "p");
    new HistoryCalls(calls).flush();
  }

  private record Weight(long heapBytes, long ledgerBytes) {
    static Weight of(EngineFixture cell) {
      return new Weight(
          usedAfterCollection(), cell.engine.calls().term().budgets().accounting().used());
    }

    Weight less(Weight before) {
      return new Weight(heapBytes - before.heapBytes, ledgerBytes - before.ledgerBytes);
    }

    void assertCounted(String what) {
      var told =
          "%s: %d bytes a message, %d in the ledger"
              .formatted(what, heapBytes / LONE_MESSAGES, ledgerBytes / LONE_MESSAGES);
      System.out.println(told);
      assertTrue(Math.abs(ledgerBytes - heapBytes) <= heapBytes / 4 + NOISE_BYTES, told);
    }
  }

  private static boolean isCheckpointed() {
    var sql =
        "SELECT count(*) FROM queen.partitions p JOIN queen.queues q ON q.id = p.queue_id WHERE"
            + " q.name = 'open' AND p.next_offset = 0";
    return DATABASE.number(sql) == 0;
  }

  private static CompletableFuture<PopResult> popOne(EngineFixture cell) {
    var caller = new Caller("o".repeat(1_000), "u".repeat(1_000));
    var limits = MessageLimits.ordinary(PlanHeaders.NO_LIMIT);
    return cell.engine
        .pop(PopRequest.ofMessages(TENANT, "open", 1, 30_000, null, caller, limits))
        .result();
  }

  private static void pushToEveryPartition(EngineFixture cell, int partitions) {
    for (int from = 0; from < partitions; from += 1_000) {
      var items = new ArrayList<PushItem>();
      for (int i = from; i < from + 1_000; i++) {
        items.add(new PushItem("idle", "partition-" + i, null, null, Slice.utf8("1")));
      }
      cell.engine.push(TENANT, items);
    }
  }

  private static void popFromEveryPartition(EngineFixture cell, int partitions) throws Exception {
    int left = partitions;
    while (left > 0) {
      var pop =
          PopRequests.plain(
              TENANT, "idle", null, null, null, "g", 1_000, 1_000, true, 0, 0, false, null);
      var result = cell.engine.pop(pop).result().get(20, TimeUnit.SECONDS);
      left -= result.claims().size();
    }
  }

  /** The clock keeps a finished call, with its request and response, until its next check. */
  private static void awaitFinishedCallsForgotten() {
    // The first check is over only when the second one runs.
    for (int i = 0; i < 2; i++) {
      var checked = new AtomicBoolean();
      Host.system()
          .clock()
          .poll(_ -> {
            checked.set(true);
            return true;
          });
      Await.until("the clock has checked its deadlines", checked::get);
    }
  }

  static long usedAfterCollection() {
    awaitFinishedCallsForgotten();
    var memory = ManagementFactory.getMemoryMXBean();
    // The serial collector leaves some of what is dead where it lies, except every fourth time.
    long used = Long.MAX_VALUE;
    for (int i = 0; i < 4; i++) {
      memory.gc();
      used = Math.min(used, afterLastCollection());
    }
    return used;
  }

  /**
   * The heap's present use would also count the allocation buffers that threads have taken since.
   */
  private static long afterLastCollection() {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP)
        .mapToLong(pool -> pool.getCollectionUsage().getUsed())
        .sum();
  }
}
