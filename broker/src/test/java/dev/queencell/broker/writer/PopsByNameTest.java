package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.paging.PartitionsInStorage;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a group without a subscription is owed the partitions that it has popped, no more. */
class PopsByNameTest extends PagingFixture {
  private static final String SHORT_RETENTION =
      "'retentionEnabled':true,'completedRetentionSeconds':5,'dedupWindowSeconds':0";

  private void limit(int partitions, long bytes) {
    var json =
        "{\"max_partitions_per_queue\":%d,\"max_retained_bytes\":%d}".formatted(partitions, bytes);
    simulation.engine().calls().admit(TENANT, TenantLimits.parse(json));
  }

  private List<Long> storedAndPending() {
    return List.of(queue.view().retained(), queue.view().pending());
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void aGroupThatPopsByNameMissesNothingAfterItsPartitionWasRemoved(String delivery) {
    queue.configure(
        "'delivery':'%s','retentionEnabled':true,'completedRetentionSeconds':5,".formatted(delivery)
            + "'emptyPartitionSeconds':5,'dedupWindowSeconds':0");
    queue.pushTo("ann", 0, "before the group");
    assertEquals(List.of(), popByName("phones", "ann"));
    IntStream.range(0, 4).forEach(_ -> simulation.pass(Duration.ofSeconds(10)));
    assertEquals(0, queue.view().partitionCount());

    queue.pushTo("ann", 0, "1", "2", "3");
    simulation.kill();

    assertEquals(List.of("1", "2", "3"), popByName("phones", "ann"));
  }

  @ParameterizedTest
  @CsvSource({"span, false", "shared, false", "ordered, false", "span, true", "shared, true"})
  void aDeviceThatHasPolledOnceIsOwedItsCommandsBesideAnAuditGroup(String delivery, boolean pages) {
    simulation.restartPagingOutAtOnce(pages);
    queue.configure("'delivery':'%s',%s".formatted(delivery, SHORT_RETENTION));
    assertEquals(List.of(), popByName("phones", "ann"));
    simulation.kill();

    queue.pushTo("ann", 0, "1", "2", "3");
    queue.pushTo("never polled", 0, "4");
    drain("audit");
    skip(Duration.ofMinutes(1));

    assertEquals(List.of(3L, 3L), storedAndPending());
    assertEquals(3, listedLag("phones"));
    assertEquals(List.of("1", "2", "3"), popByName("phones", "ann"));
    skip(Duration.ofMinutes(1));
    assertEquals(List.of(0L, 0L), storedAndPending());
  }

  @ParameterizedTest
  @CsvSource({"span, false", "shared, false", "span, true", "shared, true", "ordered, true"})
  void aSeekMovesOnlyThePartitionsThatItsGroupHasPopped(String delivery, boolean pages) {
    simulation.restartPagingOutAtOnce(pages);
    queue.configure("'delivery':'%s'".formatted(delivery));
    for (var region : List.of("eu", "uk", "us")) {
      var group = region.equals("us") ? "america" : "europe";
      assertEquals(List.of(), popByName(group, region));
      queue.pushTo(region, 0, region);
      assertEquals(List.of(region), popByName(group, region));
    }
    simulation.pass(Duration.ofSeconds(5));
    assertEquals(pages ? 3 : 0, simulation.pagedOutPartitions());

    assertEquals(2, simulation.seek(all("europe"), /* sinceMicros= */ 1));
    simulation.kill();
    assertEquals(2, listedLag("europe"));
    assertEquals(List.of("uk"), popByName("europe", "uk"));

    simulation.pass(Duration.ofSeconds(5));
    assertEquals(2, simulation.seek(all("europe"), Long.MAX_VALUE));
    queue.pushTo("us", 0, "later");
    assertEquals(0, listedLag("europe"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachSeekPlacesAGroupEverywhereUntilItHasPopped(boolean pages) {
    simulation.restartPagingOutAtOnce(pages);
    queue.pushTo("eu", 0, "old");
    assertEquals(1, simulation.seek(all("new"), Long.MAX_VALUE));
    queue.pushTo("us", 0, "old");
    simulation.kill();
    assertEquals(2, simulation.seek(all("new"), Long.MAX_VALUE));

    assertEquals(List.of(), popByName("new", "us"));
    queue.pushTo("asia", 0, "old");
    simulation.kill();
    assertEquals(2, simulation.seek(all("new"), Long.MAX_VALUE));
  }

  @Test
  void devicesThatShareASubscribedGroupAreOwedTheirCommandsWithoutEverPolling() {
    queue.configure(SHORT_RETENTION);
    pop("phones", true);
    queue.pushTo("ann", 0, "1");
    drain("audit");
    skip(Duration.ofMinutes(1));

    assertEquals(List.of("1"), popByName("phones", "ann"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachGroupOwesOnlyItsOwnPartition(boolean pages) {
    simulation.restartPagingOutAtOnce(pages);
    queue.configure("'maxSize':4," + SHORT_RETENTION);
    var regions = List.of("eu", "us");
    regions.forEach(region -> popByName(region, region));

    for (int round = 0; round < 3; round++) {
      for (var region : regions) {
        simulation.pass(Duration.ofSeconds(1));
        queue.pushTo(region, 0, "1", "2", "3");
        assertEquals(List.of("1", "2", "3"), popByName(region, region));
      }
    }

    skip(Duration.ofMinutes(1));
    assertEquals(List.of(0L, 0L), storedAndPending());
    assertEquals(List.of(0L, 0L), regions.stream().map(this::listedLag).toList());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theDepthOfAGroupIsItsLagFromItsFirstPopOn(boolean pages) {
    simulation.restartPagingOutAtOnce(pages);
    queue.configure("'delivery':'shared'");
    popByName("eu", "eu");
    popByName("us", "us");
    queue.pushTo("eu", 0, "1", "2");
    queue.pushTo("us", 0, "3", "4", "5");
    popByName("us", "us");
    simulation.pass(Duration.ofSeconds(1));

    var depth = simulation.engine().queue(TENANT, "orders", "eu").orElseThrow();
    assertEquals(
        List.of(2L, 2L, 1L, 1L),
        List.of(
            depth.pending(), depth.ready(), depth.pendingPartitions(), depth.readyPartitions()));
    assertEquals(List.of(2L, 0L), List.of(listedLag("eu"), lag("us")));
    assertEquals(5, lag("asia"), "a group without a cursor may want any partition");
  }

  @ParameterizedTest
  @CsvSource({"span, false", "shared, false", "ordered, true", "span, true", "shared, true"})
  void aRunningFleetThatSubscribesToAllGetsEachCommandOnce(String delivery, boolean pages) {
    simulation.restartPagingOutAtOnce(pages);
    queue.configure("'delivery':'%s','leaseTime':1".formatted(delivery));
    popByName("phones", "ann");
    simulation.pass(Duration.ofSeconds(1));
    var devices = List.of("ann", "bob", "cat");
    devices.forEach(device -> queue.pushTo(device, 0, "1"));
    assertEquals(List.of("1"), popByName("phones", "ann"));
    assertEquals(List.of("1"), popByName("phones", "bob"));
    queue.pushTo("bob", 0, "2");
    simulation.pass(Duration.ofSeconds(1));

    var _ = simulation.engine().pop(request("phones", 1, PopRequest.Width.SENT, false, 0, false));
    simulation.pass(Duration.ofSeconds(2));

    assertEquals(
        List.of(List.of(), List.of("2"), List.of("1")),
        devices.stream().map(device -> popByName("phones", device)).toList());
    assertEquals(0, listedLag("phones"));
  }

  /** Pages out every idle partition of a queue that has more than four. */
  private void pageEarly() {
    simulation.restartWith(new PagingSizes(4, 0, false, 1, 1, 2, 4, 2, 300));
    queue.configure(SHORT_RETENTION);
  }

  private void pollOwnGroups(int devices) {
    range(0, devices).forEach(n -> popByName("device-%03d".formatted(n), "device-" + n));
    simulation.pass(Duration.ofMinutes(1));
  }

  private int pagingStateBytes() {
    return simulation
        .engine()
        .calls()
        .onQueue(TENANT, "orders", PartitionsInStorage::summaryBytes)
        .orElseThrow();
  }

  @Test
  void onlyTheDevicesWithAGroupOfTheirOwnStayInMemoryAlsoAfterACrash() {
    pageEarly();
    pollOwnGroups(30);
    range(0, 60).forEach(n -> popByName("phones", "phone-" + n));
    simulation.kill();
    pollOwnGroups(30);
    long pagedOut = simulation.pagedOutPartitions();
    assertTrue(pagedOut >= 50 && pagedOut <= 60, pagedOut + " are paged out");
    assertTrue(pagingStateBytes() < 100, "the state has only the shared group");

    var groups = new GroupCalls(simulation.engine().calls());
    range(0, 20).forEach(n -> groups.delete(TENANT, "device-%03d".formatted(n), "orders", true));
    simulation.pass(Duration.ofMinutes(1));
    assertTrue(simulation.pagedOutPartitions() >= 76, "only ten devices are left with a group");
  }

  @Test
  void devicesThatWerePagedOutLeaveThePagingStateWithTheirNextPoll() {
    simulation.restartPagingOutAtOnce(true);
    queue.configure(SHORT_RETENTION);
    pollOwnGroups(30);
    queue.pushTo("device-7", 0, "1", "2");
    assertEquals(List.of("1", "2"), popByName("device-007", "device-7"));
    assertTrue(pagingStateBytes() > 600);
    pageEarly();

    pollOwnGroups(30);

    assertEquals(0, simulation.pagedOutPartitions());
    assertTrue(pagingStateBytes() < 100, pagingStateBytes() + " bytes");
    queue.pushTo("device-7", 0, "3");
    simulation.restartPagingOutAtOnce(true);
    simulation.pass(Duration.ofSeconds(1));
    assertEquals(List.of("3"), popByName("device-007", "device-7"));
  }

  @Test
  void oneLookAtAPartitionKeepsNothingInTheOthers() {
    queue.configure("'maxSize':%d,%s".formatted(BATCH, SHORT_RETENTION));
    drain("billing");
    popByName("curious", "order-7");

    handle(BATCH, 3 * BATCH);

    runRetention();
    assertEquals(List.of(0L, 0L), storedAndPending());
  }

  @Test
  void aReaderOfOnePartitionKeepsOnlyThatOneBesideAGroupThatReadsAll() {
    queue.configure(SHORT_RETENTION);
    popByName("vip", "order-7");

    handle(0, BATCH);

    runRetention();
    assertEquals(List.of(1L, 1L), storedAndPending());
    assertEquals(List.of("7"), popByName("vip", "order-7"));
  }

  @Test
  void aGroupGetsAllOfAPartitionThatAnEarlierPopHasCreatedAndNobodyHadWritten() {
    queue.configure(SHORT_RETENTION);
    popByName("first", "ann");
    simulation.pass(Duration.ofSeconds(1));
    popByName("second", "bob");
    simulation.pass(Duration.ofSeconds(1));
    queue.pushTo("ann", 0, "1");
    popByName("first", "ann");
    skip(Duration.ofMinutes(1));

    queue.pushTo("ann", 0, "2");

    assertEquals(List.of("2"), popByName("second", "ann"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCrowdedQueueKeepsAnEmptyPartitionForThirtyDaysFromItsLastPop(boolean pages) {
    simulation.restartPagingOutAtOnce(pages);
    limit(2, 1 << 30);
    queue.configure(SHORT_RETENTION);
    List.of("ann", "bob", "cat", "dan").forEach(device -> popByName("phones", device));
    skip(Duration.ofDays(20));
    List.of("ann", "bob", "cat").forEach(device -> popByName("phones", device));
    simulation.kill();

    skip(Duration.ofDays(20));

    assertEquals(pages ? 3 : 4, queue.view().partitionCount());
    queue.pushTo("ann", 0, "1");
    drain("audit");
    skip(Duration.ofMinutes(1));
    assertEquals(List.of("1"), popByName("phones", "ann"));
    skip(Duration.ofDays(31));
    assertEquals(0, queue.view().partitionCount());
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "true, true"})
  void aMonthOfRandomReplyNamesStaysNearHalfOfTheQuota(boolean isAudited, boolean pages) {
    long quotaBytes = 100_000;
    simulation.restartPagingOutAtOnce(pages);
    simulation.skipInvariants();
    limit(10, quotaBytes);
    queue.configure(SHORT_RETENTION);
    long mostBytes = 0;

    for (int request = 0; request < 31 * 8; request++) {
      var name = "reply-" + request;
      popByName("callers", name);
      queue.pushTo(name, 0, "" + request);
      assertEquals(List.of("" + request), popByName("callers", name));
      if (isAudited) {
        drain("audit");
      }
      skip(Duration.ofMinutes(2));
      skip(Duration.ofHours(3));
      mostBytes = Math.max(mostBytes, queue.view().retainedBytes());
    }

    assertTrue(mostBytes > quotaBytes / 3 && mostBytes < quotaBytes * 0.55, mostBytes + " bytes");
  }

  @Test
  void aPopRecordsNothingWhereALimitLeavesNoRoom() {
    limit(2, 10_000);
    queue.configure("'dedupWindowSeconds':86400");
    for (int device = 0; device < 20; device++) {
      assertEquals(List.of(), popByName("phones", "device-" + device));
      simulation.pass(Duration.ofSeconds(2));
    }
    assertEquals(10, queue.view().partitionCount());

    limit(2, 1 << 30);
    queue.pushToPartitions(2, "1");
    assertEquals(List.of(), popByName("phones", "ann"));
    assertEquals(12, queue.view().partitionCount());
  }

  @Test
  void aPopCreatesNoQueueAndNoPartitionThatAPushCouldNotName() {
    popByName("phones", "ann");
    queue.configure(SHORT_RETENTION);
    popByName("phones", "..");

    assertEquals(0, queue.view().partitionCount());
  }

  @Test
  void theBacklogsOfManySubscribersAreJudgedByAFewCursorsEach() {
    simulation.skipInvariants();
    queue.configure(SHORT_RETENTION);
    range(0, 250).forEach(n -> pop("group-" + n, true));
    push(0, BATCH);
    popByName("group-0", "order-0");

    var states =
        new GroupCalls(simulation.engine().calls())
            .listBacklogs(TENANT, null)
            .flatMap(List::stream)
            .toList();

    assertEquals(250, states.size());
    for (var state : states) {
      long listed = state.cursors().stream().mapToLong(GroupState.Cursor::lag).sum();
      assertEquals(40, listed);
      assertEquals(
          state.name().equals("group-0") ? BATCH - 1 : BATCH, listed + state.pagedOut().lag());
    }
  }
}
