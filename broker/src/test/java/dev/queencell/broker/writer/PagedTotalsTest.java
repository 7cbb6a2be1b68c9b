package dev.queencell.broker.writer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.queencell.broker.engine.Seeds;
import dev.queencell.broker.store.Rows.PagingRow;
import dev.queencell.broker.writer.state.StateOutput;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A queue's totals equal the sum of its partitions, before, during and after any change of the
 * whole queue.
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

    new SeekCalls(simulation.engine().calls())
        .seek(all("billing"), times.get(20), Integer.MAX_VALUE, slowRead);

    assertEquals(ORDERS, backlog());
  }

  @Test
  void aSeekReadsOffsetsOnlyWhereItsTimeDividesAPartition() {
    start(1, "span");
    IntStream.range(ORDERS, 2 * ORDERS).forEach(this::push);

    new SeekCalls(simulation.engine().calls())
        .seek(
            all("billing"),
            times.get(ORDERS + 10),
            Integer.MAX_VALUE,
            ids -> fail(ids.length + " are read"));

    assertEquals(ORDERS - 10, backlog());
  }

  @Test
  void aStoredInheritanceOpensAsAReplayFromTheBeginning() {
    start(1, "shared");
    simulation.seek(all("billing"), 0);
    simulation.pass(Duration.ofSeconds(1));
    UnaryOperator<String> stored =
        text ->
            new String(new StateOutput().bytes(text.getBytes(ISO_8859_1)).toBytes(), ISO_8859_1);
    simulation.storage.changePagingStates(
        row -> {
          var state =
              new String(row.state(), ISO_8859_1)
                  .replace(stored.apply("SEEK"), stored.apply("INHERITANCE"));
          assertTrue(state.contains("INHERITANCE"));
          return new PagingRow(row.queueId(), state.getBytes(ISO_8859_1), row.times());
        });
    simulation.kill();

    checkAgainstPartitions();
    assertEquals(ORDERS, backlog());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void earlierFormatsOfThePagingStateStillOpen(int format) {
    start(1, "shared");
    simulation.seek(all("billing"), times.get(10));
    simulation.pass(Duration.ofSeconds(1));
    // Format 5 lacks the last list, one byte here. Format 4 has an empty text in its place.
    // Format 3 lacks three times.
    // Format 2 lacks the last number, one byte here, and has two more times before the last one.
    // Format 1 lacks another byte, and the last time.
    simulation.storage.changePagingStates(
        row -> {
          var state =
              Arrays.copyOf(row.state(), row.state().length + (format == 5 ? -1 : format - 4));
          state[0] = new StateOutput().number(format).toBytes()[0];
          if (format >= 4) {
            return new PagingRow(row.queueId(), state, row.times());
          }
          int last = row.times().length - 4;
          var more =
              format == 1
                  ? LongStream.empty()
                  : LongStream.of(0, -1, row.times()[last]).skip(format == 3 ? 2 : 0);
          return new PagingRow(
              row.queueId(),
              state,
              LongStream.concat(Arrays.stream(row.times(), 0, last), more).toArray());
        });
    simulation.kill();

    checkAgainstPartitions();
    assertEquals(30, backlog());
  }

  @ParameterizedTest
  @ValueSource(longs = {0, Long.MAX_VALUE})
  void theBacklogChangesOnceDuringASeek(long fromMicros) {
    start(1, "span");
    simulation.seek(all("billing"), fromMicros);
    simulation.holdReads(true);
    seek("billing", times.get(10), false);
    // The helper leaves the sample of the former backlog where it is.
    long expected = fromMicros == 0 ? 31 : 30;
    int reads = 0;
    for (; !changes.getFirst().isDone(); runOneRead()) {
      assertEquals(fromMicros == 0 ? ORDERS : 0, backlog());
      reads++;
    }
    assertEquals(expected, backlog());
    assertTrue(reads > 3, reads + " reads");
  }

  @Test
  void maxSizeFollowsTheEndOfARecount() {
    start(1, "ordered");
    queue.configure("'maxSize':20");
    simulation.holdReads(true);
    seek("audit", times.get(10), false);
    push(100);
    simulation.holdReads(false);
    push(101);

    assertEquals(31, backlog());
  }

  @Test
  void totalsStayExactWhenChangesAndPopsInterruptARecount() {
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
  void totalsStayExactWhenChangesInterruptTheWalksOverDeferredJobs() {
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
