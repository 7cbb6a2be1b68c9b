package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.Seeds;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.storage.Slice;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that no partition with a due message is starved, and that a stuck consumer group blocks no
 * other.
 */
class TurnsTest {
  private static final UUID TENANT = new UUID(1, 1);
  private static final int ENTITIES = 120;
  private static final int WIDTH = 4;
  private static final int OPEN_MAX = 20;

  /** A tenth of the entities fit into memory. */
  private static final PagingSizes SIZES = new PagingSizes(0, 4, false, 4, 8, 8, 4, 4, 300);

  private Simulation simulation;
  private SimulatedQueue queue;

  /** By entity, its uncompleted messages in the order of their pushes. */
  private final Map<Integer, ArrayDeque<String>> pending = new HashMap<>();

  /** By entity with such messages, the number of the turn since which it has waited. */
  private final Map<Integer, Integer> waitingSince = new HashMap<>();

  private int pushes;
  private int turns;

  private void start(long seed, String delivery, int retryDelayMs) {
    stop();
    simulation = new Simulation(seed, 1 << 20, 1 << 20, config -> config);
    simulation.skipInvariants();
    simulation.restartWith(SIZES);
    queue =
        new SimulatedQueue(simulation, TENANT, "orders")
            .configure(
                "'delivery':'%s','retryLimit':1000,'leaseTime':600,'retryDelay':%d"
                    .formatted(delivery, retryDelayMs));
    pending.clear();
    waitingSince.clear();
    pushes = 0;
    turns = 0;
  }

  @AfterEach
  void stop() {
    if (simulation != null) {
      simulation.close();
    }
  }

  private void push(IntStream entities) {
    var items = new ArrayList<PushItem>();
    entities.forEach(entity -> {
      var text = entity + "/" + pushes++;
      items.add(new PushItem("orders", "e" + entity, null, null, Slice.utf8(text)));
      pending.computeIfAbsent(entity, _ -> new ArrayDeque<>()).add(text);
      waitingSince.putIfAbsent(entity, turns);
    });
    simulation.engine().push(TENANT, items);
  }

  private CompletableFuture<List<Received>> startPop(String group, int batch, int partitions) {
    var request =
        PopRequests.plain(
            TENANT, "orders", null, null, null, group, batch, partitions, false, 0, 0, false, null);
    var result = simulation.engine().pop(PopRequests.withOpenMax(request, OPEN_MAX)).result();
    simulation.pass(Duration.ofMillis(50));
    return result.thenApply(SimulatedQueue::messages);
  }

  /** Pops some partitions, fails the entities below a number, and checks everyone's wait. */
  private void work(int batch, int failing) {
    var messages = startPop(PopRequest.QUEUE_MODE, batch, WIDTH).resultNow();
    var served = new HashSet<Integer>();
    for (var message : messages) {
      var text = message.payload().text();
      int entity = Integer.parseInt(text.substring(0, text.indexOf('/')));
      boolean isFirst = served.add(entity);
      turns += isFirst ? 1 : 0;
      if (entity >= failing) {
        assertEquals(pending.get(entity).remove(), text);
        assertTrue(queue.ack(message, AckStatus.COMPLETED).success());
      } else {
        queue.ack(message, AckStatus.FAILED);
      }
      waitingSince.compute(entity, (_, _) -> pending.get(entity).isEmpty() ? null : turns);
    }
    assertTrue(failing > 0 || !messages.isEmpty(), "a pop finds the backlog");
    waitingSince.forEach((entity, since) ->
        assertTrue(
            turns - since <= 2 * pending.size(),
            () -> "entity %d has waited since turn %d of %d".formatted(entity, since, turns)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void aJobThatWritesToAllDevicesFasterThanTheyAreServedStarvesNone(String delivery) {
    start(1, delivery, 0);
    for (int run = 0; run < 7; run++) {
      push(IntStream.range(0, ENTITIES));
      simulation.pass(Duration.ofSeconds(11));
      for (int until = turns + ENTITIES / 3; turns < until; ) {
        work(OPEN_MAX, 0);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  void ordersThatKeepFailingDoNotStarveTheHealthyOnesBehindThem(String delivery) {
    start(1, delivery, 100);
    push(IntStream.range(0, ENTITIES));
    simulation.pass(Duration.ofSeconds(11));
    while (turns < ENTITIES * 3 / 2) {
      work(WIDTH, ENTITIES - 5);
    }

    assertEquals(ENTITIES - 5, queue.view().pending());
  }

  @Test
  void aStaticBacklogGivesNoPartitionASecondTurnBeforeAllHaveHadOne() {
    start(1, "span", 0);
    IntStream.range(0, 3).forEach(_ -> push(IntStream.range(0, ENTITIES)));
    simulation.pass(Duration.ofMinutes(3));
    for (int left = 2; left >= 0; left--) {
      IntStream.range(0, ENTITIES).forEach(_ -> work(1, 0));

      assertEquals(
          List.of(left), pending.values().stream().map(ArrayDeque::size).distinct().toList());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aBacklogThatIsPagedOutInTheMiddleOfALapFinishesThatLap(int lap) {
    start(1, "span", 0);
    assertEquals(List.of(), startPop(PopRequest.QUEUE_MODE, 1, 1).resultNow());
    IntStream.range(0, 3).forEach(_ -> push(IntStream.range(0, ENTITIES)));
    IntStream.range(0, lap * ENTITIES - ENTITIES / 4).forEach(_ -> work(1, 0));
    assertEquals(0, simulation.pagedOutPartitions());

    simulation.pass(Duration.ofSeconds(30));
    assertTrue(simulation.pagedOutPartitions() > ENTITIES / 2);
    IntStream.range(0, ENTITIES / 4).forEach(_ -> work(1, 0));

    assertEquals(
        List.of(3 - lap), pending.values().stream().map(ArrayDeque::size).distinct().toList());
  }

  @Test
  void partitionsThatArePagedOutJustBeforeTheirTurnsKeepThem() {
    start(1, "span", 0);
    int keptInLine = SIZES.windowStep() / 2;
    simulation.restartWith(new PagingSizes(0, 4, false, 4, 8, keptInLine, 4, 4, 300));
    IntStream.range(0, 2).forEach(_ -> push(IntStream.range(0, ENTITIES)));
    for (int turn = 0; turn < ENTITIES; turn++) {
      if (turn % 15 == 0) {
        simulation.pass(Duration.ofMinutes(3));
      }
      work(1, 0);
    }

    assertEquals(List.of(1), pending.values().stream().map(ArrayDeque::size).distinct().toList());
  }

  @Test
  void noPartitionWaitsForMoreThanTwoLapsInDrawnHistories() {
    Seeds.run("TURNS", 6, this::runHistory);
  }

  /** Producers outpace the worker, which pauses now and then. A crash would start a new lap. */
  private List<Integer> runHistory(long seed) {
    var random = new SplittableRandom(seed);
    var modes = List.of("span", "shared", "ordered");
    start(seed, modes.get(Math.floorMod(seed, 3)), 100 * random.nextInt(2));
    int failing = ENTITIES * random.nextInt(3) / 3;
    int hot = random.nextInt(1, ENTITIES);
    int newPerStep = random.nextInt(2);
    push(IntStream.range(0, ENTITIES));
    var counts = new ArrayList<Integer>();
    while (turns < 4 * ENTITIES) {
      push(random.ints(2 * WIDTH, ENTITIES - hot, ENTITIES));
      push(IntStream.rangeClosed(pending.size() - 1, pending.size() - 1 + newPerStep));
      switch (random.nextInt(30)) {
        case 0, 1 -> simulation.pass(Duration.ofSeconds(random.nextInt(200)));
        case 2 -> simulation.unload(TENANT);
        case 3 -> simulation.restart();
        default -> work(random.nextInt(1, OPEN_MAX), failing);
      }
      counts.add(turns);
    }
    return counts;
  }

  @ParameterizedTest
  @ValueSource(strings = {"shared", "ordered"})
  void theFailedJobsOfAStoppedWorkerLeaveOtherQueuesTheWholeLimit(String delivery) {
    start(1, delivery, 1_000);
    simulation.restartWith(PagingSizes.USUAL);
    var limits = MessageLimits.ordinary(OPEN_MAX);
    push(IntStream.range(0, 2 * OPEN_MAX));
    IntStream.range(0, 2).forEach(_ -> queue.ack(queue.pop(99, null, limits), AckStatus.FAILED));
    simulation.pass(Duration.ofMinutes(1));

    assertEquals(OPEN_MAX, mails().pop(99, null, limits).size());
  }

  @Test
  void theLeasesOfAHungWorkerLeaveOtherQueuesAPartOfTheLimit() {
    start(1, "shared", 0);
    var limits = MessageLimits.ordinary(OPEN_MAX);
    push(IntStream.generate(() -> 0).limit(2 * OPEN_MAX));
    assertEquals(OPEN_MAX, queue.pop(99, null, limits).size());
    var mails = mails();

    var first = mails.pop(99, null, limits);
    assertEquals(1, first.size());
    assertEquals(List.of(), mails.pop(99, null, limits));
    assertEquals(List.of(), queue.pop(99, null, limits));
    mails.ack(first, AckStatus.COMPLETED);
    assertEquals(1, mails.pop(99, null, limits).size());
  }

  private SimulatedQueue mails() {
    var mails = new SimulatedQueue(simulation, TENANT, "mails").configure("'delivery':'shared'");
    mails.push(IntStream.range(0, 2 * OPEN_MAX).mapToObj(n -> "" + n).toArray(String[]::new));
    return mails;
  }

  @Test
  void theAbandonedLeasesOfOneGroupDoNotStopAnother() {
    start(1, "span", 0);
    simulation.restartWithLedger(4 << 20);
    var plan = TenantLimits.parse("{\"max_partitions_per_queue\":10}");
    simulation.engine().calls().admit(TENANT, plan);
    int entities = 0;
    do {
      assertTrue(entities < 1_000, "the group's leases are bounded");
      push(IntStream.of(entities++));
    } while (!queue.startOn("e" + (entities - 1), 0).isCompletedExceptionally());
    push(IntStream.range(entities, entities + ENTITIES));
    simulation.pass(Duration.ofSeconds(30));

    var seen = new HashSet<String>();
    while (seen.size() < pushes) {
      var messages = startPop("audit", WIDTH, WIDTH).resultNow();
      assertTrue(seen.addAll(SimulatedQueue.texts(messages)), "stopped after " + seen.size());
      var acks = messages.stream().map(one -> SimulatedQueue.item(one, AckStatus.COMPLETED));
      simulation.engine().startAck(TENANT, Grants.ALL, "audit", acks.toList()).resultNow();
    }
  }
}
