package dev.queencell.proxy.limit;

import static dev.queencell.proxy.limit.QueueRegistry.Verdict.ADMITTED;
import static dev.queencell.proxy.limit.QueueRegistry.Verdict.TOO_MANY_PARTITIONS;
import static dev.queencell.proxy.limit.QueueRegistry.Verdict.TOO_MANY_QUEUES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.route.Feature;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.body.Messages.Target;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.testsupport.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class QueueRegistryTest {
  /** A broker's queues, and whether it answers. */
  private static final class Broker implements Inventory {
    final Map<String, Set<String>> queues = new HashMap<>();
    boolean answers = true;
    Runnable whileAsked = () -> {};
    int questions;

    void has(String queue, String... partitions) {
      queues.put(queue, new TreeSet<>(Set.of(partitions)));
    }

    Set<String> empty = Set.of();
    Set<String> timers = Set.of();
    Set<String> timerPartitions = Set.of();

    @Override
    public Optional<Queues> queues(ClusterView cluster) {
      questions++;
      whileAsked.run();
      return answers ? Optional.of(list()) : Optional.empty();
    }

    @Override
    public Optional<Partitions> partitions(ClusterView cluster, String queue) {
      questions++;
      return answers
          ? Optional.ofNullable(queues.get(queue)).map(names -> new Partitions(names, empty))
          : Optional.empty();
    }

    @Override
    public Optional<JsonNode> options(ClusterView cluster, String queue) {
      return Optional.empty();
    }

    @Override
    public Set<String> timerQueues(ClusterView cluster) {
      questions++;
      return timers;
    }

    @Override
    public Optional<Set<String>> timerPartitions(ClusterView cluster, String queue) {
      return Optional.of(timerPartitions);
    }

    Queues list() {
      var counts = new HashMap<String, Long>();
      queues.forEach((name, partitions) -> counts.put(name, (long) partitions.size()));
      return new Queues(counts, StorageUse.UNKNOWN, Map.of(), Map.of(), null, null);
    }
  }

  private final Broker broker = new Broker();
  private final QueueRegistry registry = new QueueRegistry();

  private QueueRegistry.Verdict admit(String queue, String partition, ClusterView cluster) {
    return registry.admit(queue, partition, cluster, broker);
  }

  @Test
  void aCapOfTwoMeansTwo() {
    var cluster = TestClusters.of("a", TestClusters.capped(2, 2));
    assertEquals(ADMITTED, admit("q1", "p1", cluster));
    assertEquals(ADMITTED, admit("q1", "p1", cluster));
    assertEquals(ADMITTED, admit("q1", "p2", cluster));
    assertEquals(TOO_MANY_PARTITIONS, admit("q1", "p3", cluster));
    assertEquals(ADMITTED, admit("q2", "p1", cluster));
    assertEquals(TOO_MANY_QUEUES, admit("q3", "p1", cluster));
    registry.remove("q2");
    assertEquals(ADMITTED, admit("q3", "p1", cluster));
  }

  @Test
  void whatTheBrokerHadBeforeCountsAndKeepsWorking() {
    var cluster = TestClusters.of("a", TestClusters.capped(2, 2));
    broker.has("q1", "p1", "p2");
    broker.has("q2", "p1");
    assertEquals(TOO_MANY_QUEUES, admit("q3", "p1", cluster));
    assertEquals(ADMITTED, admit("q1", "p2", cluster));
    assertEquals(ADMITTED, admit("q1", "p1", cluster));
    assertEquals(TOO_MANY_PARTITIONS, admit("q1", "p3", cluster));
    assertEquals(ADMITTED, admit("q2", "p2", cluster));
    assertEquals(TOO_MANY_PARTITIONS, admit("q2", "p3", cluster));
  }

  @Test
  void whatExistsOverALoweredCapKeepsWorking() {
    var cluster = TestClusters.of("a", TestClusters.capped(1, 1));
    broker.has("q1", "p1", "p2");
    broker.has("q2", "p1");
    assertEquals(ADMITTED, admit("q1", "p2", cluster));
    assertEquals(ADMITTED, admit("q2", "p1", cluster));
    assertEquals(TOO_MANY_QUEUES, admit("q3", "p1", cluster));
  }

  @Test
  void emptyPartitionsLeaveRoomAndARunOfRefusalsAsksNotEachTime() {
    var cluster = TestClusters.of("a", TestClusters.capped(1, 2));
    broker.has("q", "full", "e1", "e2");
    broker.empty = Set.of("e1", "e2");
    assertEquals(ADMITTED, admit("q", "new", cluster));
    for (int i = 0; i < 1_000; i++) {
      assertEquals(TOO_MANY_PARTITIONS, admit("q", "p" + i, cluster));
    }
    assertTrue(broker.questions < 100, broker.questions + " questions");
    assertEquals(ADMITTED, admit("q", "e1", cluster));
  }

  @Test
  void emptyPartitionsAreBoundedUntilTheBrokerRemovesSome() {
    var cluster = TestClusters.of("a", TestClusters.capped(1, 1));
    broker.has("q", "e1", "e2", "e3", "e4");
    broker.empty = broker.queues.get("q");
    assertEquals(QueueRegistry.Verdict.TOO_MANY_EMPTY_PARTITIONS, admit("q", "new", cluster));
    broker.empty.remove("e1");
    Await.until("the next recount finds room", () -> admit("q", "new", cluster) == ADMITTED);
  }

  @Test
  void aFirstPushToAQueueThatExistsCostsOnlyTheSharedList() {
    var limits = TestClusters.capped(2, ClusterLimits.UNLIMITED);
    broker.has("q1", "p1");
    assertEquals(ADMITTED, admit("q1", "p1", TestClusters.of("a", limits, Feature.TIMERS)));
    assertEquals(1, broker.questions);
  }

  @Test
  void knownNamesCostNoQuestion() {
    var cluster = TestClusters.of("a", TestClusters.capped(2, 2));
    broker.has("q1", "p1");
    admit("q1", "p1", cluster);
    int before = broker.questions;
    for (int i = 0; i < 100; i++) {
      admit("q1", "p1", cluster);
    }
    assertEquals(before, broker.questions);
  }

  @Test
  void withoutAnAnswerTheProxysOwnCountHolds() {
    var cluster = TestClusters.of("a", TestClusters.capped(1, 1));
    broker.answers = false;
    assertEquals(ADMITTED, admit("q1", "p1", cluster));
    assertEquals(TOO_MANY_QUEUES, admit("q2", "p1", cluster));
    assertEquals(TOO_MANY_PARTITIONS, admit("q1", "p2", cluster));
  }

  @Test
  void aListThatIsOlderThanAnAdmissionDoesNotUndoIt() {
    var cluster = TestClusters.of("a", TestClusters.capped(1, 1));
    assertEquals(ADMITTED, admit("q1", "p1", cluster));
    registry.take(broker.list());
    assertEquals(TOO_MANY_QUEUES, admit("q2", "p1", cluster));
  }

  @Test
  void aQueueThatTheBrokerNoLongerListsMakesRoom() {
    var cluster = TestClusters.of("a", TestClusters.capped(1, 1));
    broker.has("q1", "p1");
    assertEquals(TOO_MANY_QUEUES, admit("q2", "p1", cluster));
    broker.queues.clear();
    registry.take(broker.list());
    assertEquals(ADMITTED, admit("q2", "p1", cluster));
  }

  @Test
  void whoDeletesAQueueNeverWaitsForTheBrokersAnswerToSomebodyElse() {
    var cluster = TestClusters.of("a", TestClusters.capped(1, 1));
    broker.has("q1", "p1");
    broker.whileAsked =
        () -> {
          var deletes = Thread.ofVirtual().start(() -> registry.remove("q1"));
          try {
            assertTrue(deletes.join(Duration.ofSeconds(10)), "it waits");
          } catch (InterruptedException e) {
            throw new AssertionError(e);
          }
        };
    assertEquals(TOO_MANY_QUEUES, admit("q2", "p1", cluster), "the answer is older");
    assertEquals(ADMITTED, admit("q2", "p1", cluster));
  }

  @Test
  void withoutACapOnPartitionsNoneIsRemembered() {
    var cluster = TestClusters.of("a", TestClusters.capped(1, ClusterLimits.UNLIMITED));
    broker.has("q1", "p1");
    for (int i = 0; i < 1000; i++) {
      assertEquals(ADMITTED, admit("q1", "p" + i, cluster));
    }
    assertEquals(1, broker.questions);
  }

  @Property(tries = 20)
  void sixtyFourThreadsNeverGetOneMoreThanTheCap(@ForAll @IntRange(min = 1, max = 100) int cap)
      throws Exception {
    var shared = new QueueRegistry();
    var cluster = TestClusters.of("a", TestClusters.capped(cap, cap));
    var admitted = new AtomicInteger();
    var start = new CountDownLatch(1);
    var threads = new ArrayList<Thread>();
    for (int i = 0; i < 64; i++) {
      int mine = i;
      threads.add(
          Thread.ofVirtual()
              .start(
                  () -> {
                    try {
                      start.await();
                    } catch (InterruptedException e) {
                      throw new AssertionError(e);
                    }
                    for (int k = 0; k < 3; k++) {
                      if (shared.admit("q" + mine + "-" + k, "p", cluster, broker) == ADMITTED) {
                        admitted.incrementAndGet();
                      }
                    }
                  }));
    }
    start.countDown();
    for (var thread : threads) {
      thread.join();
    }
    assertEquals(cap, admitted.get());
  }

  @Test
  void aRequestLeavesASlowBrokerAtItsDeadlineAndPassesNoCapByThat() {
    var answers = new CompletableFuture<Void>();
    broker.has("only", "p");
    broker.whileAsked = answers::join;
    var cluster = TestClusters.of("a", TestClusters.capped(1, 1));
    var use = new CellUse(System::nanoTime, null).of(cluster);
    var rules = new Allowance.Rules(1_000, 1, () -> true, broker, null);
    var targets = List.of(new Target("second", "p"));

    // The first request asks the broker, and the second one waits behind the first.
    for (int i = 0; i < 2; i++) {
      var allowance = new Allowance(rules, cluster, use, () -> 1);
      assertEquals(
          504, assertThrows(HttpProblem.class, () -> allowance.admitTargets(targets)).status());
    }

    answers.complete(null);
    assertEquals(TOO_MANY_QUEUES, use.queues().admit("second", "p", cluster, broker));
    assertEquals(1, broker.questions, "the late answer is kept");
  }

  @Test
  void aChangeDoesNotWaitForASlowBrokerAndIsNotLost() {
    var known = new QueueRegistry();
    var lists = new AtomicInteger();
    var slow =
        new Inventory() {
          @Override
          public Optional<Set<String>> timerPartitions(ClusterView cluster, String queue) {
            return Optional.empty();
          }

          @Override
          public Optional<JsonNode> options(ClusterView cluster, String queue) {
            return Optional.empty();
          }

          @Override
          public Set<String> timerQueues(ClusterView cluster) {
            return Set.of();
          }

          @Override
          public Optional<Queues> queues(ClusterView cluster) {
            lists.incrementAndGet();
            var feed = Thread.startVirtualThread(known::doubt);
            Await.until("the change feed goes on", () -> !feed.isAlive());
            return Optional.of(new Queues(Map.of(), 0, Map.of(), Map.of(), null, null));
          }

          @Override
          public Optional<Partitions> partitions(ClusterView cluster, String queue) {
            return Optional.empty();
          }
        };
    var capped = TestClusters.of("a", TestClusters.capped(2, 2));
    known.admit("a", "p", capped, slow);
    known.admit("b", "p", capped, slow);
    assertEquals(2, lists.get());
  }

  @Test
  void aQueueThatIsMadeWithoutAPartitionTakesNone() {
    var cluster = TestClusters.of("a", TestClusters.capped(1, 1));
    assertEquals(ADMITTED, admit("q1", null, cluster));
    assertEquals(TOO_MANY_QUEUES, admit("q2", null, cluster));
    assertEquals(ADMITTED, admit("q1", "p1", cluster));
    assertEquals(ADMITTED, admit("q1", null, cluster), "a full queue can be configured");
    assertEquals(TOO_MANY_PARTITIONS, admit("q1", "p2", cluster));
  }

  @Test
  void theQueueOfAPendingTimerKeepsItsPlace() {
    var cluster = TestClusters.of("a", TestClusters.capped(1, 1), Feature.TIMERS);
    assertEquals(ADMITTED, admit("q1", "p", cluster));
    broker.timers = Set.of("q1");
    registry.remove("q1");
    assertEquals(TOO_MANY_QUEUES, admit("q2", "p", cluster));

    broker.timers = Set.of();
    broker.queues.put("q1", Set.of("p"));
    assertEquals(TOO_MANY_QUEUES, admit("q2", "p", cluster), "the timer has fired");
  }

  @Test
  void thePartitionOfAPendingTimerKeepsItsPlaceUntilTheTimerIsCancelled() {
    var cluster = TestClusters.of("a", TestClusters.capped(1, 2), Feature.TIMERS);
    broker.has("q", "stored");
    broker.timerPartitions = Set.of("promised");
    assertEquals(TOO_MANY_PARTITIONS, admit("q", "third", cluster));
    assertEquals(ADMITTED, admit("q", "promised", cluster));
    registry.take(broker.list());
    assertEquals(TOO_MANY_PARTITIONS, admit("q", "third", cluster));

    broker.timerPartitions = Set.of();
    registry.take(broker.list());
    assertEquals(ADMITTED, admit("q", "third", cluster));
  }
}
