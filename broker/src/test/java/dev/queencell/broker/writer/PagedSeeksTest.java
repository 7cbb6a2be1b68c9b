package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.GroupState;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.Seeds;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.broker.writer.calls.QueueCalls;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that seeks and subscriptions during an unfinished replay move the same cursors, whether or
 * not partitions are paged out of memory.
 */
class PagedSeeksTest {
  private static final UUID TENANT = new UUID(1, 1);
  private static final String QUEUE = "jobs";
  private static final List<String> GROUPS = List.of("a", "b");
  private static final int PARTITIONS = 6;
  private static final int STEPS = 50;
  private static final int HISTORIES = 30;

  /** Longer than the pause in the deferral of jobs that follows a seek. */
  private static final Duration STEP = Duration.ofSeconds(20);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHistoryLeavesTheSameBacklogInEveryPartition(boolean isMostlyJobs) {
    Seeds.run(
        isMostlyJobs ? "JOB_SEEKS" : "SEEKS",
        HISTORIES,
        seed -> {
          var expected = run(seed, false, isMostlyJobs);
          var actual = run(seed, true, isMostlyJobs);
          for (int step = 0; step < STEPS; step++) {
            var before = expected.subList(0, step);
            assertEquals(expected.get(step), actual.get(step), () -> String.join("\n", before));
          }
          return expected;
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSeekBackSkipsNothingInThePartitionsThatItsGroupHasNotReachedYet(boolean pagesOut) {
    try (var simulation = new Simulation(1, 1 << 20, 1 << 20, config -> config)) {
      var queue = new SimulatedQueue(simulation, TENANT, QUEUE).configure("'delivery':'shared'");
      List.of("p", "q", "r", "s").forEach(partition -> queue.pushTo(partition, 0, "old"));
      simulation.pass(Duration.ofSeconds(1));
      long sinceMicros = simulation.engine().calls().term().nowMicros() - 1_000;
      queue.push("new");
      simulation.seek(new GroupCommands.CursorKey(TENANT, "other", QUEUE, null), Long.MAX_VALUE);
      queue.ack(queue.pop(1), AckStatus.COMPLETED);
      queue.ack(queue.startOn("p", 0).getNow(null), AckStatus.COMPLETED);
      simulation.restartPagingOutAtOnce(pagesOut);
      assertEquals(3, queue.view().pending());
      simulation.pass(Duration.ofSeconds(1));
      assertEquals(pagesOut, simulation.pagedOutPartitions() > 1);

      simulation.seek(
          new GroupCommands.CursorKey(TENANT, PopRequest.QUEUE_MODE, QUEUE, null), sinceMicros);

      assertEquals(4, queue.view().pending());
    }
  }

  /** Returns each step with the backlogs after it. */
  private static List<String> run(long seed, boolean pagesOut, boolean isMostlyJobs) {
    try (var simulation = new Simulation(seed, 1 << 20, 1 << 20, config -> config)) {
      simulation.restartPagingOutAtOnce(pagesOut);
      var client = new Client(simulation, new SplittableRandom(seed), new ArrayList<>(List.of(0L)));
      var delivery =
          isMostlyJobs ? "shared" : client.pick(List.of("span", "shared", "shared", "ordered"));
      client.queue().configure("'delivery':'%s'".formatted(delivery));
      var lines = new ArrayList<String>();
      for (int step = 0; step < STEPS; step++) {
        long beginNanos = simulation.clock().nanoTime();
        var call =
            step < PARTITIONS
                ? client.push(isMostlyJobs ? 2 : 8)
                : isMostlyJobs ? client.stepAmongJobs() : client.step();
        simulation.pass(
            STEP.minusSeconds(2).minusNanos(simulation.clock().nanoTime() - beginNanos));
        // Each pass ends with a round of retention, which may need pages first.
        simulation.pass(Duration.ofSeconds(1));
        simulation.pass(Duration.ofSeconds(1));
        lines.add(call + ": " + GROUPS.stream().map(client::backlog).toList() + client.totals());
      }
      return lines;
    }
  }

  /**
   * Makes random calls, and returns their descriptions.
   *
   * @param times the targets of seeks, between the pushes
   */
  private record Client(Simulation simulation, RandomGenerator random, List<Long> times) {
    String step() {
      var group = pick(GROUPS);
      int time = random.nextInt(times.size());
      return switch (random.nextInt(16)) {
        case 0, 1, 2 -> push(8);
        case 3, 4, 5, 6 -> "seek %s to %d: %d".formatted(group, time, seek(group, times.get(time)));
        case 7, 8 -> "seek %s to the end: %d".formatted(group, seek(group, Long.MAX_VALUE));
        case 9, 10 -> subscribe(group, random.nextBoolean() ? 0 : time);
        case 11 ->
            "delete %s: %d"
                .formatted(
                    group,
                    new GroupCalls(simulation.engine().calls())
                        .delete(TENANT, group, QUEUE, random.nextBoolean()));
        case 12 -> {
          simulation.restart();
          yield "restart";
        }
        default -> pop(group);
      };
    }

    /** Also lets jobs outlive their segments, expire and be purged. */
    String stepAmongJobs() {
      return switch (random.nextInt(24)) {
        case 0, 1 -> push(1);
        case 2, 3, 4 -> skipAndBringBack(pick(GROUPS));
        case 5, 6 -> retain("'completedRetentionSeconds':" + pick(List.of(0, 30, 130)));
        case 7 -> retain("'retentionSeconds':" + pick(List.of(0, 290, 590)));
        case 8 ->
            random.nextInt(3) > 0
                ? crash()
                : "purge " + new QueueCalls(simulation.engine().calls()).purge(TENANT, QUEUE, null);
        default -> step();
      };
    }

    /** Makes the partitions idle in which only this group lags, and gives it their jobs back. */
    String skipAndBringBack(String group) {
      return "skip and bring back %s: %d %d"
          .formatted(group, seek(group, Long.MAX_VALUE), seek(group, 0));
    }

    String retain(String option) {
      queue().configure("'retentionEnabled':true," + option);
      return option;
    }

    String crash() {
      simulation.kill();
      return "crash";
    }

    String totals() {
      var view = queue().view();
      var groups =
          new GroupCalls(simulation.engine().calls())
              .list(TENANT, null)
              .flatMap(List::stream)
              .map(Client::openCounts)
              .toList();
      return " all %s open %s"
          .formatted(
              List.of(
                  view.retained(),
                  view.retainedBytes(),
                  view.pending(),
                  view.ready(),
                  view.readyPartitions()),
              groups);
    }

    static List<Long> openCounts(GroupState group) {
      var open = group.cursors().stream().map(GroupState.Cursor::open).toList();
      return List.of(
          group.pagedOut().open() + open.stream().mapToLong(GroupState.Open::messages).sum(),
          group.pagedOut().waiting() + open.stream().mapToLong(GroupState.Open::waiting).sum());
    }

    /** Pushes a message; one in so many is a job, which falls due between two steps. */
    String push(int oneJobIn) {
      var partition = "p" + random.nextInt(PARTITIONS);
      int delaySeconds = random.nextInt(oneJobIn) == 0 ? pick(List.of(213, 513, 3_613)) : 0;
      queue().pushTo(partition, delaySeconds, "m");
      times.add(simulation.engine().calls().term().nowMicros() + 500_000);
      return "push %d to %s+%d".formatted(times.size() - 2, partition, delaySeconds);
    }

    int seek(String group, long sinceMicros) {
      return simulation.seek(new GroupCommands.CursorKey(TENANT, group, QUEUE, null), sinceMicros);
    }

    /** Subscribes without a delivery, which would depend on the order of the partitions. */
    String subscribe(String group, int time) {
      var request =
          request(
              group,
              null,
              time == 0 ? null : simulation.engine().timeline().instant(times.get(time)));
      simulation
          .engine()
          .calls()
          .tell(
              TENANT,
              writer ->
                  writer.subscriptions.registerOnce(
                      writer.directory.group(writer.directory.find(TENANT, QUEUE), group),
                      request));
      return "subscribe %s from %d, new %b".formatted(group, time, request.subscriber().fromNew());
    }

    String pop(String group) {
      var request = request(group, "p" + random.nextInt(PARTITIONS), null);
      var messages =
          SimulatedQueue.messages(simulation.engine().pop(request).result().getNow(null));
      return "pop %s %s: %d".formatted(group, request.partition(), messages.size());
    }

    PopRequest request(String group, String partition, Instant from) {
      return PopRequests.plain(
          TENANT,
          QUEUE,
          partition,
          null,
          null,
          group,
          1,
          1,
          true,
          0,
          0,
          random.nextInt(3) == 0,
          from);
    }

    String backlog(String group) {
      var totals = simulation.engine().queue(TENANT, QUEUE, group).orElseThrow();

      var partitions =
          new QueueCalls(simulation.engine().calls())
              .partitions(TENANT, QUEUE, group, new PartitionFilter(null, PARTITIONS));
      return "%d of %d ready %s"
          .formatted(
              totals.ready(),
              totals.pending(),
              partitions.map(one -> one.name() + "=" + one.pending()).sorted().toList());
    }

    SimulatedQueue queue() {
      return new SimulatedQueue(simulation, TENANT, QUEUE);
    }

    <T> T pick(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }
  }
}
