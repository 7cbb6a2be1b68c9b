package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Rows.GroupRow;
import dev.queencell.broker.storage.Rows.PagingRow;
import dev.queencell.broker.writer.calls.GroupCalls;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Loads a queue's binary states in the formats of releases 0.6 and 0.7. They stored these bytes
 * after the same simulated calls.
 */
class EarlierFormatsTest extends PagingFixture {
  private static final long QUEUE_ID = 1;
  private static final long PUSHED = 1_800_000_060_000_000L;
  private static final long WRITTEN = 1_800_000_001_000_000L;
  private static final long[] PAGING_TIMES = {
    0, PUSHED, PUSHED, PUSHED, -1, -1, PUSHED, 0, PUSHED + 1, -1, -1, -1, -1
  };
  private static final String PAGING_STATE =
      "0c0200106f726465722d313926262626fc5912121200bc2a040c70686f6e6573000000000000000000000000"
          + "0e62696c6c696e6726262626fc5912121200bc2a0200000000001200";
  private static final long[] REGIONS_TIMES = {
    0,
    WRITTEN + 10,
    WRITTEN,
    -1,
    -1,
    WRITTEN + 4,
    WRITTEN + 2,
    WRITTEN + 11,
    WRITTEN + 9,
    -1,
    -1,
    -1,
    -1
  };
  private static final String REGIONS_STATE =
      "0c02000875732d3308081008e01408081000e0140404757304081004b00a04040800b00a02000465750408"
          + "1004b00a04040800b00a02000000000000000000";
  private static final String SAVED_QUEUE =
      "0e06020406000280c8ceb40d000002028480c489e5c5b206000002feffffff0ffeffffffffffffffff01fe"
          + "ffffffffffffffff0100080002020200000288c083808a978ca303c7d28488b6b59aa1920100809ce0c2"
          + "e5c5b206020210776f726b65722d3702086375726c080100000204c99de1f09ccdea94f601d5a4cac2a6"
          + "8580921602020000";

  /**
   * "phones" pops by name, and has read no order. "billing" has completed the orders from 10 on.
   */
  private void loadPagedOrders() {
    simulation.restartWith(new PagingSizes(0, 0, false, 1, 0, 0, 4, 2, 300));
    popFromStart("phones", "ann");
    drain("billing");
    simulation.pass(Duration.ofMinutes(1));
    push(0, 20);
    range(10, 20).forEach(n -> popFromStart("billing", "order-" + n));
    simulation.pass(Duration.ofMinutes(1));
    simulation.unload(TENANT);
    var state = new PagingRow(QUEUE_ID, HexFormat.of().parseHex(PAGING_STATE), PAGING_TIMES);
    simulation.storage.plantPaging(state, LongStream.rangeClosed(2, 20));
  }

  private List<String> popFromStart(String group, String partition) {
    var request =
        PopRequests.plain(
            TENANT, "orders", partition, null, null, group, 1, 1, true, 0, 0, false, null);
    return SimulatedQueue.texts(
        SimulatedQueue.messages(simulation.engine().pop(request).result().join()));
  }

  private GroupState state(String group) {
    return new GroupCalls(simulation.engine().calls())
        .list(TENANT, group)
        .toList()
        .getFirst()
        .getFirst();
  }

  @Test
  void aLapFindsTheBacklogInRowsThatAreNotMarkedReadyAlsoAfterACrash() {
    loadPagedOrders();
    assertEquals(List.of("5"), popFromStart("billing", "order-5"));
    simulation.kill();

    assertEquals(
        Set.of("0", "1", "2", "3", "4", "6", "7", "8", "9"), Set.copyOf(pop("billing", false)));
    assertEquals(0, lag("billing"));
  }

  /**
   * "eu" and "us" have each completed three partitions by name, of which two are paged out. Release
   * 0.7 has counted those of the other group as their lag.
   */
  private void upgradeRegions() {
    List.of("eu", "us").forEach(region -> popByName(region, region));
    queue.configure("'retentionEnabled':true,'completedRetentionSeconds':600");
    simulation.pass(Duration.ofSeconds(1));
    var names = List.of("eu-1", "us-1", "eu-2", "us-2", "eu-3", "us-3");
    names.forEach(name -> queue.pushTo(name, 0, "1", "2"));
    names.forEach(name -> popByName(name.substring(0, 2), name));
    simulation.pass(Duration.ofMinutes(1));
    simulation.unload(TENANT);
    var state = new PagingRow(QUEUE_ID, HexFormat.of().parseHex(REGIONS_STATE), REGIONS_TIMES);
    simulation.storage.plantPaging(state, LongStream.rangeClosed(3, 6));
    simulation.storage.changeOptions(TENANT, EarlierFormatsTest::markedByTheMigration);
  }

  private static String markedByTheMigration(String options) {
    return OptionsJson.write(OptionsJson.upgraded(OptionsJson.read(options), -1));
  }

  @Test
  void theLagThatWasCountedForPartitionsWhichAGroupNeverPoppedIsRecounted() {
    upgradeRegions();

    assertEquals(12, queue.view().retained());
    simulation.kill();

    assertEquals(
        List.of(0L, 0L, 0L), List.of(listedLag("eu"), listedLag("us"), queue.view().pending()));
    assertEquals(0, lag("eu"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retentionWaitsThirtyDaysForThoseGroupsButOnlyWithMessagesFromBeforeTheUpgrade(
      boolean unloads) {
    upgradeRegions();
    queue.pushTo("eu-4", 0, "1");
    popByName("eu", "eu-4");
    skip(Duration.ofDays(29));
    assertEquals(12, queue.view().retained());
    assertEquals(List.of("1", "2"), popByName("eu", "us-3"));
    runRetention();
    assertEquals(10, queue.view().retained());
    if (unloads) {
      simulation.unload(TENANT);
    }

    skip(Duration.ofDays(2));

    assertEquals(0, queue.view().retained());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retentionGoesOnInPartitionsThatAreOlderThanAGroupThatPopsByName(boolean pages) {
    simulation.restartPagingOutAtOnce(pages);
    queue.configure("'retentionEnabled':true,'completedRetentionSeconds':600");
    handle(0, BATCH);
    popByName("vip", "order-0");
    skip(Duration.ofMinutes(11));
    queue.pushTo("order-1", 0, "1");
    drain("billing");
    simulation.unload(TENANT);
    simulation.storage.changeOptions(TENANT, EarlierFormatsTest::markedByTheMigration);

    queue.pushTo("order-1", 0, "2");
    assertEquals(List.of(2), drain("billing"));
    assertEquals(2, queue.view().retained());
    skip(Duration.ofMinutes(11));

    assertEquals(0, queue.view().retained());
  }

  /**
   * Release 0.8 also kept messages for a group that is younger than their partition. To get its
   * state, "vip" becomes that young while the message waits.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLoadFreesTheMessagesThatOnlyAWiderGraceHasKept(boolean pages) {
    simulation.restartPagingOutAtOnce(pages);
    queue.configure("'retentionEnabled':true,'completedRetentionSeconds':600");
    popByName("vip", "order-0");
    simulation.pass(Duration.ofSeconds(1));
    push(1, 2);
    drain("billing");
    simulation.pass(Duration.ofSeconds(1));
    simulation.unload(TENANT);
    simulation.storage.changeOptions(TENANT, EarlierFormatsTest::markedByTheMigration);
    assertEquals(1, queue.view().retained());
    skip(Duration.ofMinutes(11));
    assertEquals(1, queue.view().retained());
    simulation.unload(TENANT);
    simulation.storage.changeGroups(EarlierFormatsTest::aMinuteYounger);
    simulation.storage.changePaging(EarlierFormatsTest::withoutItsEndMark);

    assertEquals(0, lag("billing"));
    runRetention();

    assertEquals(0, queue.view().retained());
  }

  private static GroupRow aMinuteYounger(GroupRow row) {
    return new GroupRow(
        row.id(),
        row.queueId(),
        row.name(),
        row.registered(),
        row.mode(),
        row.subscribedFromMicros(),
        row.conflation(),
        row.choseJobs(),
        row.seeded(),
        row.createdAtMicros() + 60_000_000);
  }

  /** Cuts off the mark, and the two groups' epochs of 0 behind it. */
  private static PagingRow withoutItsEndMark(PagingRow row) {
    var state = Arrays.copyOf(row.state(), row.state().length - 3);
    return new PagingRow(row.queueId(), state, row.times());
  }

  @Test
  void aSavedQueueKeepsTheHolderOfALease() {
    var holder = new Caller("worker-7", "curl");
    push(0, 3);
    var pop = PopRequest.ofMessages(TENANT, "orders", 1, 0, null, holder, SimulatedQueue.ORDINARY);
    var _ = simulation.engine().pop(pop);
    simulation.unload(TENANT);
    simulation.storage.plantSavedQueue(QUEUE_ID, HexFormat.of().parseHex(SAVED_QUEUE));

    var cursors = state(PopRequest.QUEUE_MODE).cursors().stream();
    assertEquals(
        List.of(holder),
        cursors.map(cursor -> cursor.delivery().holder()).filter(Objects::nonNull).toList());
    assertEquals(List.of(1, 2), drain(PopRequest.QUEUE_MODE));
  }
}
