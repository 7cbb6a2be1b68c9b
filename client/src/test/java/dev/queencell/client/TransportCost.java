package dev.queencell.client;

import dev.queencell.client.internal.http.Hangup;
import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import dev.queencell.client.internal.work.ConsumerRequests;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Measures the library's transport beside the JDK's HTTP client, against the cell in {@code
 * QUEEN_URL} and {@code QUEEN_KEY}. It counts the CPU time of the Java threads, so not that of the
 * compilers and the collector. The JDK's side parses no response.
 */
final class TransportCost {
  private static final int THREADS = 4;
  private static final int WARM_UP_ROUNDS = 8;
  private static final int ROUNDS = 7;
  private static final int MESSAGES = 1_000;
  private static final int STOPS = 30;
  private static final int RACES = 200;
  private static final byte[] PAYLOAD = Json.bytes("x".repeat(200));
  private static final PopRequest POP = PopRequest.fromQueue("cost").batch(1).autoAck();
  private static final PopRequest POLL = PopRequest.fromQueue("stops").batch(1).waitUpTo(20_000);

  private final QueenClient queen = QueenClient.fromEnvironment();
  private final HttpClient jdk =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final ExecutorService pool =
      Executors.newFixedThreadPool(THREADS, Thread.ofPlatform().daemon().factory());

  public static void main(String[] args) throws Exception {
    var cost = new TransportCost();
    cost.queen.configure("stops", QueueOptions.UNCHANGED.delivery(DeliveryMode.SHARED));
    cost.compare("a push and a pop", MESSAGES, cost::ownMessage, cost::jdkMessage);
    cost.compare(
        "a long poll and its stop",
        STOPS,
        () -> cost.ownStop(TransportCost::park),
        () -> cost.jdkStop(TransportCost::park));
    System.out.printf(
        "jobs left leased by %d stops beside a push: library %d, JDK %d%n",
        RACES, cost.stranded(cost::ownStop), cost.stranded(cost::jdkStop));
  }

  private void compare(String what, int count, Callable<Boolean> own, Callable<Boolean> other)
      throws Exception {
    var rounds = new ArrayList<double[]>();
    for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
      double[] micros = {cpuMicrosOfEach(count, own), cpuMicrosOfEach(count, other)};
      if (round >= 0) {
        rounds.add(micros);
      }
    }
    rounds.sort(Comparator.comparingDouble(micros -> micros[1] / micros[0]));
    var median = rounds.get(ROUNDS / 2);
    System.out.printf(
        "%s: library %.0f us, JDK %.0f us, median ratio %.1f%n",
        what, median[0], median[1], median[1] / median[0]);
  }

  private double cpuMicrosOfEach(int count, Callable<Boolean> step) throws Exception {
    long before = cpuNanos();
    for (var done : pool.invokeAll(Collections.nCopies(count, step))) {
      done.get();
    }
    return (cpuNanos() - before) / 1e3 / count;
  }

  private static long cpuNanos() {
    var threads = ManagementFactory.getThreadMXBean();
    return Arrays.stream(threads.getAllThreadIds()).map(threads::getThreadCpuTime).sum();
  }

  private boolean ownMessage() {
    queen.push(new PushBatch().add("cost", null, PAYLOAD));
    return !queen.pop(POP).isEmpty();
  }

  private boolean jdkMessage() throws Exception {
    var body = new PushBatch().add("cost", null, PAYLOAD).items.send(JsonBytes::toArray);
    var push =
        request("/api/v1/push")
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofByteArray(body));
    if (jdk.send(push.build(), BodyHandlers.ofByteArray()).statusCode() != 201) {
      throw new IllegalStateException("a push was refused");
    }
    return jdk.send(request(POP.query.target()).build(), BodyHandlers.ofByteArray()).statusCode()
        == 200;
  }

  /** Stops a long poll after {@code meanwhile}; true if it has brought a message. */
  private boolean ownStop(Runnable meanwhile) {
    var hangup = new Hangup();
    var poll =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return hangup.begin()
                    && new ConsumerRequests(queen.requests).pop(POLL.query, hangup).size() > 0;
              } finally {
                hangup.end();
              }
            },
            Thread::startVirtualThread);
    meanwhile.run();
    hangup.request();
    return poll.exceptionally(_ -> false).join();
  }

  private boolean jdkStop(Runnable meanwhile) {
    var poll = jdk.sendAsync(request(POLL.query.target()).build(), BodyHandlers.ofByteArray());
    meanwhile.run();
    poll.cancel(true);
    return poll.handle((response, _) -> response != null && response.statusCode() == 200).join();
  }

  /** How many messages were leased to a poll that never saw them. */
  private int stranded(Predicate<Runnable> stop) {
    int stranded = 0;
    for (int race = 0; race < RACES; race++) {
      boolean hasSeen =
          stop.test(() -> {
            park();
            queen.push(new PushBatch().add("stops", null, PAYLOAD));
          });
      park();
      stranded += !hasSeen && queen.depth("stops", "").processing() > 0 ? 1 : 0;
      queen.purge("stops");
    }
    return stranded;
  }

  private static void park() {
    LockSupport.parkNanos(50_000_000);
  }

  private static HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(System.getenv("QUEEN_URL") + path))
        .timeout(Duration.ofSeconds(30))
        .header("Authorization", "Bearer " + System.getenv("QUEEN_KEY"));
  }
}
