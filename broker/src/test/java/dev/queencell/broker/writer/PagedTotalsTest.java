package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import dev.queencell.broker.engine.Seeds;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.calls.Seeks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests that a queue's totals equal the sum over its partitions, and are upper bounds during a
 * recount.
 */
class PagedTotalsTest extends TotalsFixture {
  private static final List<String> GROUPS = List.of("billing", "audit", "search");
  private static final int HISTORIES = 6;

  @Test
  void mostChangesNeedNoReadOfAPartition() {
    start(1, "ordered");
    seek("audit", times.get(30), false);
    seek("search", times.get(10), false);
    checkAgainstPartitions();
    simulation.holdReads(true);

    pop("audit", null, 2, false, null);
    assertEquals(30, backlog(), "a subscription after a seek");
    queue.configure("'dedupWindowSeconds':7200");
    assertEquals(30, backlog(), "a longer deduplication window");
    groups().delete(TENANT, "search", QUEUE, true);
    assertEquals(10, backlog(), "the deletion of a lagging group");
    simulation.seek(all("billing"), 0);
    assertEquals(ORDERS, backlog(), "a seek to the beginning");
    simulation.seek(all("billing"), Long.MAX_VALUE);
    assertEquals(10, backlog(), "a seek to the end");
    groups().delete(TENANT, "audit", QUEUE, true);
    queue.configure("'dedupWindowSeconds':0");
    assertEquals(0, backlog(), "no deduplication");
    checkAgainstPartitions();
  }

  @Test
  void aSeekForwardDuringAReplaySkipsMessages() {
    start(1, "shared");
    for (int round = 0; round < 2; round++) {
      IntStream.range(0, ORDERS).forEach(this::push);
      pop("billing", null, ORDERS, false, null);
    }
    simulation.seek(all("billing"), times.get(10));
    simulation.pass(Duration.ofSeconds(1));
    simulation.seek(all("billing"), times.get(ORDERS + 10));

    assertEquals(2 * ORDERS - 10, backlog());
  }

  @Test
  void aSeekBackSkipsNothingWhenOnlyAPagedOutPartitionIsAhead() {
    start(1, "shared");
    simulation.seek(all("billing"), 0);
    pop("billing", "order-30", 1, false, null);
    simulation.pass(Duration.ofSeconds(1));
    simulation.kill();
    simulation.seek(all("billing"), times.get(20));

    assertEquals(ORDERS, backlog());
  }

  @Test
  void aSeekFindsItsDirectionHoweverSlowItsReadsAre() {
    start(1, "shared");
    // Only a read finds the seek's offset in a partition with an older and a newer message.
    push(5);
    pop("billing", null, 1, false, null);
    simulation.seek(all("billing"), 0);
    pop("billing", "order-5", 2, false, null);
    simulation.pass(Duration.ofSeconds(1));
    Function<long[], Map<Long, Long>> slowRead =
        ids -> {
          simulation.pass(Duration.ofSeconds(21));
          return assertDoesNotThrow(
              () -> simulation.storage.segments().firstOffsetsSince(ids, times.get(20)));
        };

    new Seeks(simulation.engine().calls())
        .seek(all("billing"), times.get(20), Integer.MAX_VALUE, slowRead);

    assertEquals(ORDERS, backlog());
  }

  @Test
  void aSeekReadsOffsetsOnlyWhereItsTimeDividesAPartition() {
    start(1, "span");
    IntStream.range(ORDERS, 2 * ORDERS).forEach(this::push);

    new Seeks(simulation.engine().calls())
        .seek(
            all("billing"),
            times.get(ORDERS + 10),
            Integer.MAX_VALUE,
            ids -> fail(ids.length + " are read"));

    assertEquals(ORDERS - 10, backlog());
  }

  @Test
  void totalsConvergeWhenChangesAndPopsInterruptARecount() {
    Seeds.run("TOTALS", HISTORIES, this::runHistory);
  }

  private List<Long> runHistory(long seed) {
    var random = new SplittableRandom(seed);
    start(seed, pick(random, List.of("span", "shared", "ordered")));
    var backlogs = new ArrayList<Long>();
    for (int round = 0; round < 10; round++) {
      random.ints(random.nextInt(8), 0, ORDERS + 10).forEach(this::push);
      switch (random.nextInt(12)) {
        case 0 -> new QueueCalls(simulation.engine().calls()).purge(TENANT, QUEUE, null);
        case 1, 2 -> simulation.pass(Duration.ofMinutes(20));
        case 3, 4, 5, 6, 7 -> GROUPS.forEach(group -> simulation.seek(all(group), Long.MAX_VALUE));
        default -> {}
      }
      simulation.pass(Duration.ofSeconds(1));
      simulation.holdReads(true);
      for (int left = 1 + random.nextInt(8); left > 0; left--) {
        change(random);
        IntStream.range(0, random.nextInt(12)).forEach(_ -> runOneRead());
        simulation.pass(Duration.ofMillis(250));
      }
      if (random.nextInt(5) == 0) {
        kill();
      }
      checkAgainstPartitions();
      backlogs.add(backlog());
    }
    return backlogs;
  }

  @Test
  void totalsConvergeWhenChangesInterruptTheWalksOverDeferredJobs() {
    Seeds.run("JOB_TOTALS", HISTORIES, this::runHistoryWithJobs);
  }

  private List<Long> runHistoryWithJobs(long seed) {
    var random = new SplittableRandom(seed);
    start(seed, "shared");
    var backlogs = new ArrayList<Long>();
    for (int round = 0; round < 4; round++) {
      queue.configure(
          "'retentionEnabled':true,'completedRetentionSeconds':" + pick(random, List.of(0, 20)));
      for (int jobs = 0; jobs < 12; jobs++) {
        times.add(simulation.engine().calls().term().nowMicros());
        queue.pushTo("order-" + random.nextInt(ORDERS), random.nextInt(30, 300), "job");
      }
      times.add(simulation.engine().calls().term().nowMicros() + 1_000);
      GROUPS.forEach(group -> simulation.seek(all(group), Long.MAX_VALUE));
      simulation.seek(all(pick(random, GROUPS)), times.get(times.size() - 13));
      IntStream.range(0, 4).forEach(_ -> simulation.pass(Duration.ofSeconds(10)));
      simulation.holdReads(true);
      for (int left = 1 + random.nextInt(12); left > 0; left--) {
        change(random);
        IntStream.range(0, random.nextInt(20)).forEach(_ -> runOneRead());
        simulation.pass(Duration.ofMillis(pick(random, List.of(250, 4_000))));
      }
      if (random.nextInt(3) == 0) {
        kill();
      }
      simulation.holdReads(false);
      simulation.pass(Duration.ofSeconds(70));
      checkAgainstPartitions();
      backlogs.add(backlog());
    }
    return backlogs;
  }

  private void change(RandomGenerator random) {
    var group = pick(random, GROUPS);
    long time = pick(random, times);
    switch (random.nextInt(10)) {
      case 0, 1, 2 -> seek(group, time, random.nextBoolean());
      case 3 -> seek(group, pick(random, List.of(0L, Long.MAX_VALUE)), false);
      case 4 -> delete(group, random.nextBoolean());
      case 5 -> setDedupWindow(pick(random, List.of(0, 60, 1_000, 7_200)));
      case 6 -> pop(group, "order-" + random.nextInt(ORDERS), 1, random.nextBoolean(), null);
      case 7 -> pop(group, null, 3, false, simulation.engine().timeline().instant(time));
      default -> pop(group, null, 1 + random.nextInt(5), random.nextBoolean(), null);
    }
    checkAgainstStorage();
  }

  private static <T> T pick(RandomGenerator random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
