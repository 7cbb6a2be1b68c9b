package dev.queencell.broker.engine;

import static dev.queencell.broker.engine.EngineFixture.TENANT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.platform.Json;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that a long poll on a single partition is woken by every event that makes a message there
 * deliverable.
 */
@Timeout(120)
class NamedPartitionPopsTest {
  private static final String PARTITION = "mine";
  private static final int WAIT_MS = 60_000;
  private static final int LEASE_SECONDS = 300;

  private static EngineFixture cell;
  private String queue;

  @BeforeAll
  static void open() {
    // The cache holds almost nothing, so a redelivered message is read back.
    cell = EngineFixture.simulated(100);
  }

  @AfterAll
  static void close() {
    cell.close();
  }

  @BeforeEach
  void name(TestInfo test) {
    queue = "pinned." + test.getTestMethod().orElseThrow().getName();
  }

  private CompletableFuture<PopResult> park(String partition, int leaseSeconds) {
    return cell.engine
        .pop(
            PopRequests.plain(
                TENANT,
                queue,
                partition,
                null,
                null,
                PopRequest.QUEUE_MODE,
                10,
                1,
                false,
                WAIT_MS,
                leaseSeconds,
                false,
                null))
        .result();
  }

  private static List<EngineFixture.Got> got(CompletableFuture<PopResult> pop) throws Exception {
    return EngineFixture.got(pop.get(30, TimeUnit.SECONDS));
  }

  private static void assertBrings(String text, CompletableFuture<PopResult> pop) throws Exception {
    assertEquals(List.of(text), EngineFixture.texts(got(pop)));
  }

  private static void assertBringsAfterASecond(String text, CompletableFuture<PopResult> pop)
      throws Exception {
    cell.pass(999);
    assertFalse(pop.isDone());
    cell.pass(2);
    assertBrings(text, pop);
  }

  @Test
  void aPushToAPartitionThatIsNewOrNot() throws Exception {
    var first = park(PARTITION, LEASE_SECONDS);
    cell.push(queue, PARTITION, "a");
    var taken = got(first);
    assertEquals(List.of("a"), EngineFixture.texts(taken));
    cell.ackAll(taken);
    var second = park(PARTITION, LEASE_SECONDS);
    cell.push(queue, "another", "x");
    assertFalse(second.isDone());
    cell.push(queue, PARTITION, "b");
    assertBrings("b", second);
  }

  @Test
  void aFailedAcknowledgement() throws Exception {
    cell.push(queue, PARTITION, "a");
    var taken = got(park(PARTITION, LEASE_SECONDS));
    var waiting = park(PARTITION, LEASE_SECONDS);
    cell.ackAll(taken, AckStatus.RETRY);
    assertBringsAfterASecond("a", waiting);
  }

  @Test
  void anAcknowledgementWithMoreBehindIt() throws Exception {
    cell.push(queue, PARTITION, "a");
    var taken = got(park(PARTITION, LEASE_SECONDS));
    cell.push(queue, PARTITION, "b");
    var waiting = park(PARTITION, LEASE_SECONDS);
    assertFalse(waiting.isDone());
    cell.ackAll(taken);
    assertBrings("b", waiting);
  }

  @Test
  void aLeaseThatExpires() throws Exception {
    cell.push(queue, PARTITION, "a");
    assertBrings("a", park(PARTITION, 1));
    assertBringsAfterASecond("a", park(PARTITION, LEASE_SECONDS));
  }

  @Test
  void aDelayThatIsOver() throws Exception {
    cell.engine.configure(
        TENANT, queue, null, null, Json.object().put("delayedProcessing", 1), false);
    cell.push(queue, PARTITION, "a");
    assertBringsAfterASecond("a", park(PARTITION, LEASE_SECONDS));
  }

  @Test
  void popsThatWaitForADelayedMessageDoNotReadItAgainAndAgain() throws Exception {
    var options = Json.object().put("delivery", "ordered").put("delayedProcessing", 1);
    cell.engine.configure(TENANT, queue, null, null, options, false);
    cell.push(queue, PARTITION, "a");
    // The read brings this one too, which then takes the first one's place in the cache.
    cell.push(queue, PARTITION, "b");
    var first = park(PARTITION, LEASE_SECONDS);
    long reads = cell.engine.stats().coldReads();

    var second = park(PARTITION, LEASE_SECONDS);

    assertEquals(reads, cell.engine.stats().coldReads());
    cell.pass(1_001);
    assertBrings("a", first);
    assertFalse(second.isDone());
  }
}
