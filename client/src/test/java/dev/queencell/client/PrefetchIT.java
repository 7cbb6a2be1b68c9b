package dev.queencell.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.JavaProcess;
import dev.queencell.testsupport.SharedService;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a worker takes ahead, against the real broker. Each test has its own tenant. */
@Timeout(180)
class PrefetchIT {
  @RegisterExtension static final SharedService<JavaProcess> BROKER = SharedBroker.OF_JVM;

  private static final Consumption.Settings SETTINGS =
      Consumption.Settings.of("q", "g").withLeaseSeconds(600);

  private final CountingRelay way = new CountingRelay(BROKER.get().awaitReady());
  private final QueenTransport transport = new QueenTransport(way.url());
  private final QueenClient queen =
      transport.client(Caller.withTenant(UUID.randomUUID().toString()));
  private final ConcurrentLinkedQueue<Message<Integer>> ran = new ConcurrentLinkedQueue<>();

  @AfterEach
  void disconnect() {
    transport.close();
    way.close();
  }

  private void send(int count, IntFunction<String> partition) {
    queen.sendAll(
        IntStream.range(0, count)
            .mapToObj(n -> NewMessage.of("q", n).partition(partition.apply(n)))
            .toList());
  }

  private void workOff(Consumption.Settings settings, int count) {
    try (var _ = queen.work(settings, Integer.class, ran::add)) {
      Await.until("all jobs have run", () -> ran.size() >= count);
    }
    assertEquals(0, queen.depth("q", "g").pending());
    assertEquals(count, ran.size());
  }

  private int largestPop() {
    var leases = ran.stream().map(job -> job.popped().leaseId()).toList();
    return leases.stream().mapToInt(id -> Collections.frequency(leases, id)).max().orElseThrow();
  }

  @ParameterizedTest
  @CsvSource({"0,1", "1,1", "1,8", "400,1", "400,8"})
  void shortJobsShareTheirRequestsAndEachPartitionKeepsItsOrder(int partitions, int threads) {
    send(2_000, n -> partitions == 0 ? null : "p" + n % partitions);
    workOff(SETTINGS.withThreads(threads), 2_000);
    long pops = way.count("/api/v1/pop/");
    assertTrue(pops < 150, pops + " pops");
    for (int i = 0; i < partitions; i++) {
      var name = "p" + i;
      var numbers =
          ran.stream().filter(job -> job.partition().equals(name)).map(Message::payload).toList();
      assertEquals(numbers.stream().sorted().toList(), numbers);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"batch", "partitionRate", "partitionConcurrency", "retryLimitCounts"})
  void nothingIsPrefetchedWhereItIsRuledOut(String cause) {
    var options = QueueOptions.UNCHANGED.delivery(DeliveryMode.SHARED);
    Object value = cause.equals("retryLimitCounts") ? "deliveries" : 1_000;
    queen.configure("q", cause.equals("batch") ? options : options.with(cause, value));
    send(30, _ -> null);
    workOff(cause.equals("batch") ? SETTINGS.withBatch(1) : SETTINGS, 30);
    assertEquals(1, largestPop());
    assertEquals(way.count("/api/v1/pop/"), way.count("wait=true"));
  }

  /** Whether the response that has brought a job also has the job after it. */
  private static boolean holdsNext(PoppedMessage job) {
    return new String(job.payloadBuffer(), UTF_8)
        .contains("\"offset\":%d}".formatted(job.offset() + 1));
  }

  @Test
  void theJobsBehindALongOneGoBackAsIfTheyHadNotBeenDelivered() {
    send(2_000, _ -> null);
    var mayEnd = new Semaphore(0);
    var longJobs = new AtomicInteger();
    Message.Handler<Integer> handler =
        job -> {
          ran.add(job);
          if (longJobs.get() == 0 && ran.size() >= 1_000 && holdsNext(job.popped())) {
            longJobs.incrementAndGet();
            mayEnd.acquire();
          }
        };
    try (var _ = queen.work(SETTINGS, Integer.class, handler)) {
      try {
        Await.until("the long job runs", mayEnd::hasQueuedThreads);
        Await.value(
            "the others are acked or back",
            () -> queen.depth("q", "g"),
            depth -> depth.processing() == 1 && depth.pending() == 2_001 - ran.size());
      } finally {
        mayEnd.release();
      }
      Await.until("the worker goes on", () -> queen.depth("q", "g").pending() == 0);
    }
    assertTrue(way.count("\"giveBack\":true") > 0);
    assertEquals(2_000, ran.size());
    assertEquals(List.of(1), ran.stream().map(Message::attempt).distinct().toList());
  }

  @Test
  void aStopAtFullSpeedLeavesNothingLeased() {
    send(5_000, _ -> null);
    var mayEnd = new Semaphore(1_000);
    Message.Handler<Integer> handler =
        job -> {
          mayEnd.acquire();
          ran.add(job);
        };
    try (var worker = queen.work(SETTINGS, Integer.class, handler)) {
      Await.until("the next job waits", mayEnd::hasQueuedThreads);
      worker.stop();
      mayEnd.release(5_000);
    }
    var depth = queen.depth("q", "g");
    assertEquals(List.of(0L, 3_999L), List.of(depth.processing(), depth.pending()));
  }
}
