package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.AckStatus.DLQ;
import static dev.queencell.broker.writer.SimulatedQueue.texts;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.admin.QueueViews;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.broker.writer.queue.GroupCursor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the bounds on what one tenant's delivered but uncompleted messages cost: rows per commit,
 * reads and heap.
 */
class OpenMessagesBoundsTest {
  private static final int MIB = 1 << 20;

  private final Shares shares = new Shares(8 * MIB);

  /** Without a tail cache, every message is read. */
  private final Simulation simulation = new Simulation(1, 1, MIB, config -> config.with(shares));

  private final SimulatedQueue queue =
      new SimulatedQueue(simulation, UUID.randomUUID(), "q")
          .configure("'delivery':'shared','leaseTime':10");

  @AfterEach
  void close() {
    simulation.close();
  }

  private static String[] numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toArray(String[]::new);
  }

  private List<Received> popAll() {
    var all = new ArrayList<Received>();
    for (var got = queue.pop(10_000); !got.isEmpty(); got = queue.pop(10_000)) {
      all.addAll(got);
    }
    return all;
  }

  private WriterParts writer() {
    return simulation.engine().calls().onWriter(null, writer -> writer);
  }

  /** The most by which a count falls with one commit of an action. */
  private int largestStep(IntSupplier count, Runnable action) {
    var counts = new ArrayList<>(List.of(count.getAsInt()));
    simulation.listen(
        new Simulation.Listener() {
          @Override
          public void committed(Duration sinceDecision) {
            counts.add(count.getAsInt());
          }
        });
    action.run();
    assertEquals(0, counts.getLast());
    return IntStream.range(1, counts.size())
        .map(i -> counts.get(i - 1) - counts.get(i))
        .max()
        .orElseThrow();
  }

  @Test
  void leasesThatExpireTogetherAreSpreadOverCommits() {
    queue.pushToPartitions(5, numbers(1_000));
    popAll();
    var stored = writer().directory.find(queue.tenant(), "q");

    int step =
        largestStep(
            () -> (int) QueueViews.of(stored, Timeline.STEADY).processing(),
            () -> {
              simulation.hold();
              simulation.clock().advance(11_000_000_000L);
              simulation.release();
            });

    assertEquals(2_000, step);
    assertEquals(5_000, queue.view().pending());
    assertEquals(0, queue.view().processing());
    assertEquals(1, queue.pop(10).size());
  }

  @Test
  void aPurgeEndsTheOpenMessagesOfManyPartitionsInSeveralCommits() {
    queue.pushToPartitions(5, numbers(1_000));
    popAll();
    var purges = new QueueCalls(simulation.engine().calls());

    int step =
        largestStep(
            openMessages(),
            () -> assertEquals(5_000, purges.purge(queue.tenant(), "q", null).orElseThrow()));

    assertEquals(2_000, step);
  }

  @Test
  void aPurgeMovesTheCursorsOfManyGroupsInSeveralCommits() {
    simulation.skipInvariants();
    queue.pushToPartitions(50, "a");
    var cursors =
        simulation
            .engine()
            .calls()
            .onWriter(
                queue.tenant(),
                writer -> {
                  var stored = writer.directory.find(queue.tenant(), "q");
                  var added = new ArrayList<GroupCursor>();
                  for (int i = 0; i < 100; i++) {
                    var group = writer.directory.group(stored, "group-" + i);
                    stored
                        .partitions
                        .values()
                        .forEach(one -> added.add(writer.cursors.add(group, one, -1)));
                  }
                  return added;
                });

    int step =
        largestStep(
            () -> (int) cursors.stream().filter(cursor -> cursor.committed() < 0).count(),
            () -> new QueueCalls(simulation.engine().calls()).purge(queue.tenant(), "q", null));

    assertEquals(2_000, step);
  }

  @Test
  void aSeekEndsTheOpenMessagesOfManyPartitionsInSeveralCommits() {
    queue.pushToPartitions(5, numbers(1_000));
    popAll();

    int step = largestStep(openMessages(), () -> assertEquals(5, queue.seekToEnd()));

    assertEquals(2_000, step);
  }

  @Test
  void aTenantAtItsBoundReadsNothingWhileItsPopsWait() {
    queue.pushToPartitions(3, "a", "b");
    var one = MessageLimits.ordinary(1);
    var held = queue.pop(1, null, one);
    var reads = simulation.engine().calls().term().counters.coldReads;
    long before = reads.sum();
    var waiting = queue.start(1, 60_000, null, one);
    simulation.pass(Duration.ofSeconds(1));

    assertEquals(before, reads.sum());
    queue.ack(held, AckStatus.COMPLETED);
    assertEquals(1, waiting.getNow(List.of()).size());
  }

  @Test
  void deadLettersThatWaitForReadsStayWithinTheTenantsShareOfTheHeap() {
    var payload = "x".repeat(MIB / 2);
    IntStream.range(0, 24).forEach(_ -> queue.push(payload));
    var got = popAll();

    // Without lease ids, the messages of all pops are one command.
    var id = got.getFirst().handle().partitionId().toString();
    var items =
        got.stream()
            .map(each ->
                new AckItem(
                    each.frame().transactionId(), id, DLQ, null, null, false, -1, -1, null));
    var outcomes = queue.ackItems(items.toList());

    int filed = (int) outcomes.stream().filter(AckOutcome::deadLettered).count();
    assertTrue(filed > 0 && filed <= 16, "12 MiB do not fit a budget of 8: " + filed);
    int refused = outcomes.indexOf(AckOutcome.refused(AckOutcome.DLQ_REJECTED));
    assertEquals(24 - filed, queue.view().processing());
    assertEquals(shares.responses.budgetBytes(), shares.responses.freeBytes());
    assertTrue(queue.ack(got.get(refused), DLQ).deadLettered());
  }

  /** Each run of messages in a response is found by a walk from its segment's start. */
  @Test
  void scatteredMessagesOfALargeSegmentComeAgainWithoutAWalkForEach() {
    queue.configure("'retryDelay':0").push(numbers(2_000));
    var got = popAll();
    var odd = got.stream().filter(message -> message.handle().offset() % 2 == 1).toList();
    queue.ack(odd, AckStatus.RETRY);

    var again = queue.pop(2_000);

    assertEquals(texts(odd), texts(again));
    assertTrue(again.stream().mapToInt(Received::index).sum() < 2_000);
  }

  private IntSupplier openMessages() {
    var budget = writer().budget;
    return () -> (int) budget.use().used();
  }
}
