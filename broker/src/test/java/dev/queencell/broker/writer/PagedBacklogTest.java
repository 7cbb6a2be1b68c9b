package dev.queencell.broker.writer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopRequests;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.Seeds;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.host.PagingSizes;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.HttpProblem;
import dev.queencell.testsupport.Breadth;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a backlog uses bounded memory, whatever delays it, and is delivered without loss or
 * duplicates.
 */
class PagedBacklogTest {
  private static final UUID TENANT = new UUID(1, 1);

  private static final List<String> MODES = List.of("span", "shared", "ordered");
  private static final int ENTITIES = 60;
  private static final int IN_MEMORY_MAX = 12;

  private Simulation simulation;
  private SimulatedQueue queue;

  /** By partition, the messages that have yet to be completed, in the order of their pushes. */
  private final Map<String, List<String>> pending = new HashMap<>();

  private int pushes;

  private void start(long seed, String delivery, String options) {
    stop();
    simulation = new Simulation(seed, 1 << 20, 1 << 20, config -> config);
    simulation.restartWith(Simulation.SMALL_SIZES);
    queue =
        new SimulatedQueue(simulation, TENANT, "orders")
            .configure(
                "'delivery':'%s','retryLimit':1000,'leaseTime':30,%s".formatted(delivery, options));
    pending.clear();
    pushes = 0;
  }

  @AfterEach
  void stop() {
    if (simulation != null) {
      simulation.close();
    }
  }

  private void push(int entity, int delaySeconds) {
    var text = entity + "/" + pushes++;
    queue.pushTo("e" + entity, delaySeconds, text);
    pending.computeIfAbsent("" + entity, _ -> new ArrayList<>()).add(text);
  }

  private void pushToAll(int delaySeconds) {
    IntStream.range(0, ENTITIES).forEach(entity -> push(entity, delaySeconds));
  }

  private List<Received> pop(int batch) {
    var request =
        PopRequests.plain(
            TENANT,
            "orders",
            null,
            null,
            null,
            PopRequest.QUEUE_MODE,
            batch,
            batch,
            false,
            500,
            0,
            false,
            null);
    var result = simulation.engine().pop(request).result();
    simulation.pass(Duration.ofMillis(result.isDone() ? 1 : 501));
    var messages = SimulatedQueue.messages(result.resultNow());
    SimulatedQueue.texts(messages)
        .forEach(text -> assertTrue(pendingBeside(text).contains(text), text + " is repeated"));
    return messages;
  }

  private List<String> pendingBeside(String text) {
    return pending.get(text.substring(0, text.indexOf('/')));
  }

  private int complete(List<Received> messages) {
    boolean keepsOrder = !queue.view().options().delivery().toString().equals("shared");
    for (var text : SimulatedQueue.texts(messages)) {
      assertTrue(
          !keepsOrder || pendingBeside(text).getFirst().equals(text), text + " is out of order");
      pendingBeside(text).remove(text);
    }
    queue.ack(messages, AckStatus.COMPLETED).forEach(outcome -> assertTrue(outcome.success()));
    return messages.size();
  }

  private long left() {
    return pending.values().stream().mapToLong(List::size).sum();
  }

  private void drain() {
    while (left() > 0) {
      assertTrue(complete(pop(10)) > 0, left() + " messages are not delivered");
    }
    assertEquals(List.of(), pop(10));
    assertEquals(0, queue.view().pending());
  }

  private void checkPagedOut() {
    simulation.pass(Duration.ofMinutes(1));
    long inMemory = simulation.engine().calls().term().parts.directory.partitionCount();
    assertTrue(inMemory <= IN_MEMORY_MAX, inMemory + " partitions are in memory");
    assertEquals(left(), queue.view().pending());
  }

  enum Wait {
    NO_GROUP,
    DEAD_CONSUMER,
    EXPIRED_LEASE,
    DELAY,
    BACKOFF
  }

  @ParameterizedTest
  @EnumSource
  void aBacklogLeavesMemoryAndIsDeliveredAfterACrash(Wait wait) {
    for (var delivery : MODES) {
      start(1, delivery, "'retryDelay':" + (wait == Wait.BACKOFF ? 600_000 : 0));
      if (wait != Wait.NO_GROUP) {
        pop(1);
      }
      pushToAll(wait == Wait.DELAY ? 600 : 0);
      for (int leased = 0;
          leased < ENTITIES && (wait == Wait.BACKOFF || wait == Wait.EXPIRED_LEASE);
          leased++) {
        var messages = pop(1);
        if (wait == Wait.BACKOFF) {
          queue.ack(messages, AckStatus.FAILED);
        }
      }
      checkPagedOut();
      simulation.kill();
      if (wait == Wait.DELAY || wait == Wait.BACKOFF) {
        assertEquals(List.of(), pop(10), delivery);
        checkPagedOut();
        simulation.pass(Duration.ofMinutes(10));
      }
      drain();
    }
  }

  @Test
  void aQuotaCountsPagedOutBacklogsAndRefusesOnlyNewNames() {
    start(1, "span", "'retryDelay':0");
    pushToAll(0);
    checkPagedOut();
    simulation.kill();
    Consumer<String> pushUnderQuota =
        name ->
            simulation
                .engine()
                .push(
                    TENANT,
                    List.of(new PushItem("orders", name, null, null, Slice.utf8("m"))),
                    QueueCaps.enforced(1, ENTITIES + 1));

    pushUnderQuota.accept("last");
    assertThrows(HttpProblem.class, () -> pushUnderQuota.accept("beyond"));
    pushUnderQuota.accept("e30");
    assertThrows(HttpProblem.class, () -> pushUnderQuota.accept("beyond"));
    complete(queue.startOn("e31", 0).resultNow());
    pushUnderQuota.accept("beyond");
  }

  @Test
  void returningEntitiesInBackoffLeaveMemoryUntilAnOptionChanges() {
    start(1, "span", "'retryDelay':3600000");
    simulation.restartWith(new PagingSizes(0, 2, true, 2, 4, 2, 4, 2, 300));
    pushToAll(0);
    drain();
    for (int entity = 0; entity < ENTITIES; entity++) {
      push(entity, 0);
      queue.ack(pop(1), AckStatus.FAILED);
    }
    simulation.pass(Duration.ofMinutes(3));
    checkPagedOut();

    queue.configure("'retryDelay':0");
    simulation.kill();

    drain();
  }

  @ParameterizedTest
  @ValueSource(strings = {"'retryDelay':3600000", "'leaseTime':77"})
  void backoffsOutlastOptionsThatLeaveTheRetryDelayAsItIs(String options) {
    start(1, "span", "'retryDelay':3600000");
    simulation.restartWith(new PagingSizes(0, 2, true, 2, 4, 2, 4, 2, 300));
    for (int entity = 0; entity < ENTITIES; entity++) {
      push(entity, 0);
      queue.ack(pop(1), AckStatus.FAILED);
    }
    simulation.pass(Duration.ofMinutes(3));
    checkPagedOut();

    queue.configure(options);

    assertEquals(List.of(), pop(1));
    simulation.pass(Duration.ofHours(1));
    drain();
  }

  @ParameterizedTest
  @ValueSource(strings = {"span", "shared", "ordered"})
  @Breadth
  void aShortenedDelayOutlastsARestartBesideALongBacklog(String delivery) {
    start(1, delivery, "'delayedProcessing':3600");
    assertEquals(List.of(), pop(1));
    pushToAll(0);
    checkPagedOut();
    assertEquals(List.of(), pop(1));
    checkPagedOut();
    queue.configure("'delayedProcessing':0");
    IntStream.range(0, 8 * ENTITIES).forEach(n -> push(ENTITIES + n % ENTITIES, 0));
    checkPagedOut();
    simulation.restart();

    for (int i = 0; i < 4 * ENTITIES; i++) {
      complete(pop(1));
    }

    IntStream.range(0, ENTITIES).forEach(one -> assertEquals(List.of(), pending.get("" + one)));
  }

  @Test
  void abandonedLeasesAreBoundedByThePlan() {
    start(1, "span", "'retryDelay':0");
    simulation.skipInvariants();
    simulation.restartWithLedger(4 << 20);
    simulation
        .engine()
        .calls()
        .admit(TENANT, TenantLimits.parse("{\"max_partitions_per_queue\":10}"));

    var refusal =
        IntStream.range(0, 1_000)
            .mapToObj(entity -> {
              push(entity, 0);
              return queue.startOn("e" + entity, 0);
            })
            .filter(CompletableFuture::isCompletedExceptionally)
            .findFirst();

    assertTrue(((EngineUnavailableException) refusal.orElseThrow().exceptionNow()).isForMemory());
  }

  @Test
  void oldAndNewMessagesBothMakeProgress() {
    start(1, "ordered", "'retryDelay':0");
    pushToAll(0);
    checkPagedOut();
    for (int round = 0; round < ENTITIES; round++) {
      push(ENTITIES + round, 0);
      complete(pop(1));
    }
    long old =
        IntStream.range(0, ENTITIES).filter(entity -> pending.get("" + entity).isEmpty()).count();
    assertTrue(old >= 10 && old <= ENTITIES - 10, old + " of the delivered messages are old");
  }

  @Test
  void drawnHistoriesLoseRepeatAndReorderNothing() {
    Seeds.run("BACKLOG", 12, this::runHistory);
  }

  private List<Long> runHistory(long seed) {
    var random = new SplittableRandom(seed);
    start(
        seed,
        MODES.get(random.nextInt(3)),
        "'retryDelay':%d,'retentionEnabled':true,'completedRetentionSeconds':%d"
            .formatted(40_000 * random.nextInt(2), 20 * random.nextInt(2)));
    var backlogs = new ArrayList<Long>();
    for (int step = 0; step < 80; step++) {
      switch (random.nextInt(14)) {
        case 0, 1, 2 -> random.ints(8, 0, ENTITIES).forEach(entity -> push(entity, 0));
        case 3 -> random.ints(8, 0, ENTITIES).forEach(entity -> push(entity, random.nextInt(100)));
        case 4, 5, 6 -> complete(pop(random.nextInt(1, 10)));
        case 7, 8 -> queue.ack(pop(random.nextInt(1, 10)), AckStatus.FAILED);
        case 9 -> pop(random.nextInt(1, 10));
        case 10 -> interrupt(random.nextInt(8));
        default -> simulation.pass(Duration.ofSeconds(random.nextInt(25)));
      }
      assertEquals(left(), queue.view().pending());
      backlogs.add(left());
    }
    simulation.pass(Duration.ofMinutes(3));
    drain();
    return backlogs;
  }

  private void interrupt(int how) {
    switch (how) {
      case 0 -> {
        queue.seekToEnd();
        pending.values().forEach(List::clear);
      }
      case 1, 2 -> simulation.restart();
      case 3, 4 -> simulation.unload(TENANT);
      default -> simulation.kill();
    }
  }
}
