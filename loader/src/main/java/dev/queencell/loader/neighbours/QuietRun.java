package dev.queencell.loader.neighbours;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.platform.Interrupts;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import tools.jackson.databind.JsonNode;

/**
 * The load of one quiet tenant, whose latency is measured beside a noisy neighbour: ten messages a
 * second on a fixed schedule, and a consumer that acknowledges them. Of every twenty messages one
 * is large, one is a delayed message (timer) that is due at once, one takes a new connection, and
 * the state of one is looked up. Latency counts from a message's scheduled instant to its delivery,
 * or for the length of a lookup. All threads are platform threads, so that the heavy tenant's
 * virtual threads don't delay them.
 */
final class QuietRun implements Callable<QuietRun.Result> {
  private static final int PER_SECOND = 10;
  private static final long INTERVAL_NANOS = 1_000_000_000L / PER_SECOND;
  private static final int DRAIN_SECONDS = 20;
  private static final String SMALL = Bodies.random(100);
  private static final String LARGE = Bodies.random(200 * Bodies.KIB);

  /**
   * A quiet tenant's latencies in µs, and how often each error occurred.
   *
   * @param newConnections the time from connecting to the response, for the pushes on a new
   *     connection
   */
  record Result(Histogram latencies, Histogram newConnections, Map<String, Integer> errors) {}

  private final Endpoint api;
  private final int messages;
  private final String queue = "quiet-" + UUID.randomUUID();
  private final Result result =
      new Result(new ConcurrentHistogram(3), new ConcurrentHistogram(3), new ConcurrentHashMap<>());

  /** The numbers of the messages that were delivered or refused. */
  private final Set<Integer> settled = ConcurrentHashMap.newKeySet();

  private final CountDownLatch open;
  private long startNanos;
  private volatile boolean ended;

  QuietRun(Endpoint api, int seconds) {
    this.api = api;
    messages = seconds * PER_SECOND;
    open = new CountDownLatch(messages);
  }

  @Override
  public Result call() throws InterruptedException {
    succeeded("configure", api.post("/api/v1/configure", "{\"queue\":\"" + queue + "\"}"));
    startNanos = System.nanoTime() + INTERVAL_NANOS;
    var threads = Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());
    threads.execute(this::consume);
    for (int n = 0; n < messages; n++) {
      int number = n;
      TimeUnit.NANOSECONDS.sleep(dueNanos(number) - System.nanoTime());
      threads.execute(() -> produce(number));
    }
    if (!open.await(DRAIN_SECONDS, TimeUnit.SECONDS)) {
      result.errors().put("not delivered", (int) open.getCount());
    }
    ended = true;
    threads.shutdown();
    if (!threads.awaitTermination(DRAIN_SECONDS, TimeUnit.SECONDS)) {
      result.errors().put("not answered", 1);
    }
    return new Result(
        result.latencies().copy(), result.newConnections().copy(), Map.copyOf(result.errors()));
  }

  private long dueNanos(int number) {
    return startNanos + number * INTERVAL_NANOS;
  }

  private void produce(int number) {
    var payload = "{\"n\":%d,\"fill\":%s}".formatted(number, number % 20 == 3 ? LARGE : SMALL);
    var push = Bodies.push(queue, payload, 1, 1);
    var response =
        switch (number % 20) {
          case 9 -> api.post("/api/v1/timers", Bodies.timers(queue, "t" + number, 1, 0, payload));
          case 15 -> pushOnNewConnection(push);
          default -> api.post("/api/v1/push", push);
        };
    if (!succeeded("push", response) && settled.add(number)) {
      open.countDown();
    } else if (number % 20 == 6 && response.isOk()) {
      lookUp(response.json().at("/0/transaction_id").asString());
    }
  }

  private void lookUp(String transactionId) {
    long began = System.nanoTime();
    var state = api.get("/api/v1/jobs/%s/%s?partition=p0".formatted(queue, transactionId));
    succeeded("job state", state);
    result.latencies().recordValue((System.nanoTime() - began) / 1000);
  }

  private Endpoint.Response pushOnNewConnection(String push) {
    try (var pool = Endpoint.newPool(api.tls())) {
      long began = System.nanoTime();
      var response =
          new Endpoint(pool, api.tls(), api.url(), api.headers()).post("/api/v1/push", push);
      result.newConnections().recordValue((System.nanoTime() - began) / 1000);
      return response;
    } catch (IOException e) {
      return new Endpoint.Response(0, e.toString().getBytes(UTF_8), "");
    }
  }

  private void consume() {
    while (!ended) {
      var response = api.get("/api/v1/pop/queue/" + queue + "?wait=true&timeout=1000&batch=40");
      long now = System.nanoTime();
      if (!succeeded("pop", response)) {
        Interrupts.sleep(200);
      } else if (response.body().length > 0) {
        var popped = response.json().path("messages");
        for (var message : popped) {
          int number = message.path("data").path("n").asInt();
          if (settled.add(number)) {
            result.latencies().recordValue(Math.max(0, now - dueNanos(number)) / 1000);
            open.countDown();
          }
        }
        if (!popped.isEmpty()) {
          acknowledge(popped.get(popped.size() - 1));
        }
      }
    }
  }

  /** Acknowledges the last message of a pop, and with it the ones before. */
  private void acknowledge(JsonNode message) {
    var ack =
        "{\"transactionId\":%s,\"partitionId\":%s,\"leaseId\":%s,\"status\":\"completed\"}"
            .formatted(
                message.get("transactionId"), message.get("partitionId"), message.get("leaseId"));
    succeeded("ack", api.post("/api/v1/ack", ack));
  }

  private boolean succeeded(String call, Endpoint.Response response) {
    if (!response.isOk()) {
      result.errors().merge(call + " " + response.outcome(), 1, Integer::sum);
    }
    return response.isOk();
  }
}
