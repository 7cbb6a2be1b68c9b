package dev.queencell.chaos;

import dev.queencell.cell.api.Api;
import dev.queencell.cell.api.Api.Response;
import dev.queencell.cell.home.CellHome;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * Small checking clients that run beside the load generator during fault injection, and detect two
 * failures that it would miss.
 *
 * <p>The first is an error that stops a real consumer. The loader's consumers continue after every
 * failure; these stop at the first HTTP error response that is not a timeout, as those of the
 * published client libraries do.
 *
 * <p>The second is a commit that a failover loses. The loader's consumers keep up, so they have
 * mostly received its messages already. A producer here fills a queue that is not read until the
 * end.
 *
 * <p>{@code consumer-broker.txt} and {@code consumer-proxy.txt} have the time of each
 * acknowledgement, and {@code unread-answered.txt} and {@code unread-found.txt} that of each push,
 * in epoch milliseconds.
 */
final class Witnesses implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration CALL_DEADLINE = Duration.ofSeconds(35);
  private static final String API = "/api/v1/";
  private static final List<String> KEPT = List.of("queued", "buffered", "duplicate");

  private final String queue = "witness-" + System.currentTimeMillis() / 1000;
  private final String unreadQueue = queue + "-unread";
  private final Path out;
  private final Api broker;
  private final Map<String, Consumer> consumers = new LinkedHashMap<>();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  /** The send times of the pushes to the unread queue that the server confirmed. */
  private final List<Long> confirmed = new ArrayList<>();

  private volatile boolean isEnding;
  private Future<?> producer;

  /** The consumer through the proxy acts as the loader's first tenant. */
  Witnesses(CellHome home, Path out, boolean alsoThroughProxy) throws IOException {
    this.out = out;
    broker = new Api(home.get("BROKER_URL"), home.brokerHeaders(), CALL_DEADLINE, List.of());
    consumers.put("broker", new Consumer(broker, out.resolve("consumer-broker.txt")));
    if (alsoThroughProxy) {
      var tenants = Json.mapper().readTree(Files.readString(home.folder().resolve("tenants.json")));
      var headers =
          Map.of(
              "Host", tenants.findPath("cluster").asString("") + ".localhost",
              "Authorization", "Bearer " + tenants.findPath("apiKey").asString(""));
      var proxy = new Api(home.get("PROXY_URL"), headers, CALL_DEADLINE, List.of());
      consumers.put("proxy", new Consumer(proxy, out.resolve("consumer-proxy.txt")));
    }
  }

  void start() throws IOException, InterruptedException {
    var settings = JsonNodeFactory.instance.objectNode().put("queue", queue);
    settings.putObject("options").put("leaseTime", 10);
    for (var way : consumers.entrySet()) {
      var consumer = way.getValue();
      var response = consumer.api.send("POST", API + "configure", settings.toString());
      if (response.status() != 200) {
        throw new IOException(
            "the %s did not create the queue: %d %s"
                .formatted(way.getKey(), response.status(), response.body()));
      }
      Files.writeString(consumer.file, "");
      consumer.running = threads.submit(consumer::consume);
    }
    Files.writeString(out.resolve("unread-answered.txt"), "");
    producer = threads.submit(this::produceUnread);
  }

  /**
   * Ends the witnesses, and removes their queues.
   *
   * @param deadline for each consumer's next message, and for reading the unread queue
   * @param beganEpochMs the times of lost pushes are reported as seconds since then
   */
  List<WitnessVerdict> judge(Duration deadline, long beganEpochMs)
      throws IOException, InterruptedException {
    var verdicts = new ArrayList<WitnessVerdict>();
    for (var way : consumers.entrySet()) {
      verdicts.add(way.getValue().judge("consumer-" + way.getKey(), deadline));
    }
    isEnding = true;
    for (var consumer : consumers.values()) {
      join(consumer.running);
    }
    join(producer);
    verdicts.add(unreadVerdict(confirmed, readUnread(deadline), beganEpochMs));
    for (var consumer : consumers.values()) {
      consumer.api.send("DELETE", API + "resources/queues/" + queue, "");
    }
    broker.send("DELETE", API + "resources/queues/" + unreadQueue, "");
    return verdicts;
  }

  @Override
  public void close() {
    threads.shutdownNow();
    consumers.values().forEach(consumer -> consumer.api.close());
  }

  /**
   * A checking client that pops, acknowledges and pushes one message at a time, and never retries a
   * request.
   */
  private final class Consumer {
    private final Api api;
    private final Path file;

    /** Gets a permit for each acknowledged message, and one at the refusal. */
    private final Semaphore moved = new Semaphore(0);

    private volatile String refusal = "";
    private Future<?> running;

    Consumer(Api api, Path file) {
      this.api = api;
      this.file = file;
    }

    Void consume() throws IOException, InterruptedException {
      while (!isEnding) {
        Thread.sleep(PAUSE);
        var response = api.get(API + "pop/queue/" + queue + "?batch=1&wait=true&timeout=2000");
        if (response.status() == 200) {
          response = acknowledge(response);
        }
        if (response.status() >= 300 && !response.body().contains("timeout")) {
          refusal = response.status() + " " + response.body().replaceAll("[^\\p{Alnum} :,_]", "");
          append(file, refusal);
          moved.release();
          break;
        }
        push(api, queue, System.currentTimeMillis());
      }
      return null;
    }

    private Response acknowledge(Response popped) throws IOException, InterruptedException {
      var message = popped.json().at("/messages/0");
      var ack = JsonNodeFactory.instance.objectNode().put("status", "completed");
      for (var field : List.of("transactionId", "partitionId", "leaseId")) {
        ack.put(field, message.path(field).asString(""));
      }
      // Simulates processing, so that a fault hits an acknowledgement as often as a pop.
      Thread.sleep(PAUSE);
      var response = api.send("POST", API + "ack", ack.toString());
      if (response.json().findPath("success").asBoolean(false)) {
        append(file, System.currentTimeMillis());
        moved.release();
      }
      return response;
    }

    WitnessVerdict judge(String name, Duration deadline) throws InterruptedException {
      moved.drainPermits();
      if (refusal.isEmpty() && !moved.tryAcquire(deadline.toMillis(), TimeUnit.MILLISECONDS)) {
        return new WitnessVerdict(name, false, "it no longer receives messages");
      }
      return refusal.isEmpty()
          ? new WitnessVerdict(name, true, "it kept consuming")
          : new WitnessVerdict(name, false, "it stopped at " + refusal);
    }
  }

  private Void produceUnread() throws IOException, InterruptedException {
    while (!isEnding) {
      Thread.sleep(PAUSE);
      long sentEpochMs = System.currentTimeMillis();
      if (push(broker, unreadQueue, sentEpochMs)) {
        confirmed.add(sentEpochMs);
        append(out.resolve("unread-answered.txt"), sentEpochMs);
      }
    }
    return null;
  }

  /** Whether the server confirmed the push. Its transaction id is its send time. */
  private static boolean push(Api api, String queue, long sentEpochMs) throws InterruptedException {
    var body = JsonNodeFactory.instance.objectNode();
    var item = body.putArray("items").addObject().put("queue", queue).put("payload", 1);
    item.put("transactionId", Long.toString(sentEpochMs));
    var response = api.send("POST", API + "push", body.toString());
    return KEPT.contains(response.json().findPath("status").asString(""));
  }

  /** Takes the unread queue's messages until the broker's spool and the queue are empty. */
  private List<Long> readUnread(Duration deadline) throws IOException, InterruptedException {
    var found = new ArrayList<Long>();
    long deadlineNanos = System.nanoTime() + deadline.toNanos();
    while (System.nanoTime() - deadlineNanos < 0) {
      long spooled = broker.get(API + "status/buffers").json().findPath("pending").asLong(-1);
      var response = broker.get(API + "pop/queue/" + unreadQueue + "?batch=100&autoAck=true");
      if (spooled == 0 && response.status() == 204) {
        break;
      }
      for (var message : response.json().path("messages")) {
        found.add(message.path("transactionId").asLong(0));
      }
      if (response.status() != 200) {
        Thread.sleep(PAUSE);
      }
    }
    Files.write(out.resolve("unread-found.txt"), found.stream().map(String::valueOf).toList());
    return found;
  }

  /** Compares send times, and names each run of lost pushes by its size and its time. */
  static WitnessVerdict unreadVerdict(List<Long> confirmed, List<Long> found, long beganEpochMs) {
    var distinct = new HashSet<>(found);
    int doubled = found.size() - distinct.size();
    int missing = 0;
    var runs = new StringBuilder();
    for (int from = 0, to; from < confirmed.size(); from = to + 1) {
      to = from;
      while (to < confirmed.size() && !distinct.contains(confirmed.get(to))) {
        to++;
      }
      if (to > from) {
        missing += to - from;
        runs.append(
            "; lost %d sent from %s to %s"
                .formatted(
                    to - from,
                    Events.seconds(confirmed.get(from) - beganEpochMs),
                    Events.seconds(confirmed.get(to - 1) - beganEpochMs)));
      }
    }
    return new WitnessVerdict(
        "unread",
        missing + doubled == 0 && !confirmed.isEmpty(),
        "%d answered, %d missing, %d double%s".formatted(confirmed.size(), missing, doubled, runs));
  }

  private static void append(Path file, Object line) throws IOException {
    Files.writeString(file, line + "\n", StandardOpenOption.APPEND);
  }

  private static void join(Future<?> witness) throws IOException, InterruptedException {
    try {
      witness.get();
    } catch (ExecutionException e) {
      throw new IOException("a witness failed: " + e.getCause(), e);
    }
  }
}
