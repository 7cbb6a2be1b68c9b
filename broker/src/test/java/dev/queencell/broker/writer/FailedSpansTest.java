package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.COMPLETED;
import static dev.queencell.broker.engine.AckStatus.FAILED;
import static dev.queencell.broker.writer.SimulatedQueue.item;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.Seeds;
import dev.queencell.broker.storage.Caller;
import dev.queencell.broker.storage.Slice;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that in the mode {@code span}, only a message that fails alone becomes a dead letter. */
class FailedSpansTest extends PagingFixture {
  private static final int POPS_MAX = 2_000;

  /** How a consumer without {@code retriesPerMessage} reports a pop that has a bad message. */
  private enum Report {
    ALL_IN_ONE_REQUEST,
    REQUEST_FOR_EACH_PARTITION,
    UP_TO_THE_FAILURE,
    CRASH
  }

  @Test
  void onlyBadMessagesBecomeDeadLettersHoweverTheirPopsAreReported() {
    Seeds.run(
        "failed spans",
        200,
        seed -> {
          try (var cell = new Simulation(seed, 1 << 20, 1 << 20, config -> config)) {
            return history(new SimulatedQueue(cell, TENANT, "orders"), new SplittableRandom(seed));
          }
        });
  }

  private static List<Integer> history(SimulatedQueue queue, SplittableRandom random) {
    var cell = queue.simulation();
    var report = Report.values()[random.nextInt(Report.values().length)];
    queue.configure(
        "'delivery':'span','leaseTime':2,'retryDelay':0,'retryLimit':%d,'retryLimitCounts':%s"
            .formatted(random.nextInt(1, 4), random.nextBoolean() ? "null" : "'deliveries'"));
    var bad = new ArrayList<String>();
    for (int n = random.nextInt(5, 25); n > 0; n--) {
      var text = (random.nextInt(8) == 0 ? "bad-" : "good-") + n;
      bad.addAll(text.startsWith("bad") ? List.of(text) : List.of());
      var id = Slice.utf8(text);
      var item = new PushItem("orders", "p" + random.nextInt(6), id, null, id);
      cell.engine().push(TENANT, List.of(item));
    }
    var sizes = new ArrayList<Integer>();
    while (queue.view().pending() > 0) {
      assertTrue(sizes.size() < POPS_MAX, "the queue is drained");
      var popped = queue.pop(random.nextInt(1, 30));
      sizes.add(popped.size());
      work(queue, popped, report);
      switch (random.nextInt(12)) {
        case 0 -> cell.kill();
        case 1 -> cell.unload(TENANT);
        case 2, 3 -> cell.evictSegments();
        default -> {}
      }
    }
    assertEquals(bad.stream().sorted().toList(), deadLetters(cell), report.name());
    return sizes;
  }

  private static void work(SimulatedQueue queue, List<Received> popped, Report report) {
    Predicate<Received> isBad = message -> message.payload().text().startsWith("bad");
    if (popped.isEmpty()) {
      queue.simulation().pass(Duration.ofSeconds(3));
      return;
    }
    var status = popped.stream().anyMatch(isBad) ? FAILED : COMPLETED;
    var partitions =
        popped.stream()
            .collect(
                groupingBy(
                    message -> message.handle().partitionId().toString(), TreeMap::new, toList()))
            .values();
    switch (status == COMPLETED ? Report.ALL_IN_ONE_REQUEST : report) {
      case ALL_IN_ONE_REQUEST -> queue.ack(popped, status);
      case REQUEST_FOR_EACH_PARTITION -> partitions.forEach(some -> queue.ack(some, status));
      case UP_TO_THE_FAILURE -> partitions.forEach(some -> workUpToFailure(queue, some, isBad));
      case CRASH -> queue.simulation().pass(Duration.ofSeconds(3));
    }
  }

  private static void workUpToFailure(
      SimulatedQueue queue, List<Received> messages, Predicate<Received> fails) {
    for (var message : messages) {
      if (fails.test(message)) {
        queue.ack(message, FAILED);
        return;
      }
      queue.ack(message, COMPLETED);
    }
  }

  private static List<String> deadLetters(Simulation cell) {
    var letters = cell.storage.deadLetters().stream();
    return letters.map(row -> new String(row.transactionId(), UTF_8)).sorted().toList();
  }

  @Test
  void thePassingFailuresOfDifferentMessagesDoNotAddUp() {
    queue.configure("'retryDelay':0").push("a", "b", "c", "d", "e", "f");

    var failed = new HashSet<String>();
    for (var popped = queue.pop(6); !popped.isEmpty(); popped = queue.pop(6)) {
      workUpToFailure(queue, popped, message -> failed.add(message.payload().text()));
    }

    assertEquals(6, failed.size());
    assertEquals(List.of(), deadLetters(simulation));
  }

  @Test
  void aFailedPopReturnsWholeUntilOneRetryIsLeftAndThenSinglyUntilItIsThrough() {
    queue.configure("'retryDelay':0").pushToPartitions(2, "a", "b");
    for (int failures = 0; failures < 3; failures++) {
      var popped = queue.pop(10);
      assertEquals(4, popped.size());
      queue.ack(popped, FAILED);
    }
    queue.pushTo("p1", 0, "c", "d");

    var pops = new ArrayList<String>();
    for (var popped = queue.pop(10); !popped.isEmpty(); popped = queue.pop(10)) {
      pops.add(String.join("", texts(popped)));
      queue.ack(popped, COMPLETED);
    }

    assertEquals(List.of("a", "a", "b", "b", "cd"), pops);
  }

  @Test
  void failuresWithRetriesPerMessageKeepTheirBatchToTheLastAttempt() {
    queue.configure("'retryDelay':0,'retryLimit':1").push("a", "b");
    var failed = item(queue.pop(2).getFirst(), FAILED);

    queue.ack(
        new AckItem(
            failed.transactionId(),
            failed.partitionId(),
            FAILED,
            failed.leaseId(),
            null,
            /* retriesPerMessage= */ true,
            -1,
            -1,
            null));

    assertEquals(List.of("a", "b"), texts(queue.pop(2)));
  }

  @ParameterizedTest
  @CsvSource({"1, a b", "2, a"})
  void aMessageComesAloneOnceMoreIfALowerLimitHasTakenItsRetries(int partitions, String texts) {
    queue.configure("'retryDelay':0").pushToPartitions(partitions, texts.split(" "));
    queue.ack(queue.pop(2), FAILED);
    queue.configure("'retryLimit':1");

    queue.ack(queue.pop(2), FAILED);

    assertEquals(List.of(), deadLetters(simulation));
    queue.ack(queue.pop(2), FAILED);
    assertEquals(1, deadLetters(simulation).size());
  }

  @Test
  void aConflatingGroupLosesOnlyTheBadMessageOfAPop() {
    queue.configure("'retryDelay':0,'retryLimit':1").pushToPartitions(3, "old", "good");
    queue.pushTo("p1", 0, "bad");
    var newest =
        new PopRequest(
            TENANT,
            PopRequest.Source.of("orders"),
            new PopRequest.Subscriber("latest", false, null, true, false),
            new PopRequest.Batch(3, 3, PopRequest.Width.SENT),
            new PopRequest.Lease(false, 0, null, Caller.UNKNOWN),
            0,
            PopRequest.Allowed.anyGroup(SimulatedQueue.ORDINARY));

    var pops = new ArrayList<String>();
    while (pops.size() < 4) {
      var popped = SimulatedQueue.messages(simulation.engine().pop(newest).result().join());
      pops.add(String.join(" ", texts(popped).stream().sorted().toList()));
      var status = texts(popped).contains("bad") ? FAILED : COMPLETED;
      var items = popped.stream().map(message -> item(message, status)).toList();
      EngineResults.await(simulation.engine().startAck(TENANT, Grants.ALL, "latest", items));
    }

    assertEquals(List.of("bad", "bad good good", "good", "good"), pops.stream().sorted().toList());
    assertEquals(1, deadLetters(simulation).size());
    assertEquals(0, lag("latest"));
  }
}
