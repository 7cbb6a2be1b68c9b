package dev.queencell.broker.api.message;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.api.message.WorkQueueHistory.Ack;
import dev.queencell.broker.api.message.WorkQueueHistory.Delivery;
import dev.queencell.broker.api.message.WorkQueueHistory.Renewal;
import dev.queencell.broker.api.message.WorkQueueHistory.Rules;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;

/**
 * Random workers on one tenant's work queue, whose limits are low enough to take effect. Their
 * responses are recorded in a {@link WorkQueueHistory}. Thread-safe.
 */
final class WorkQueueClients {
  private static final List<String> PARTITIONS = List.of("a", "b");
  private static final int JOBS_PER_PARTITION = 40;
  private static final int CONCURRENCY = 4;
  private static final int RATE = 20;
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The broker's clock counts whole microseconds, and need not run exactly as the test's does. */
  private static final long CLOCK_SLACK_NANOS = 2_000_000;

  final WorkQueueHistory history;
  private final ApiFixture api;
  private final UUID tenant;
  private final String queue;
  private final Queue<Job> held = new ConcurrentLinkedQueue<>();

  private record Job(Delivery delivery, JsonNode message) {}

  /** Makes the queue, which has the mode's name, and fills it. */
  WorkQueueClients(ApiFixture api, UUID tenant, String delivery) {
    this.api = api;
    this.tenant = tenant;
    queue = delivery;
    long second = SECOND_NANOS - CLOCK_SLACK_NANOS;
    history =
        new WorkQueueHistory(
            new Rules(delivery.equals("ordered"), CONCURRENCY, RATE, second, second));
    var configure = Json.object().put("queue", queue);
    configure
        .putObject("options")
        .put("delivery", delivery)
        .put("leaseTime", 1)
        .put("retryLimit", 1000)
        .put("retryDelayMax", 1000) // A longer backoff could outlast the wait in drain().
        .put("partitionConcurrency", CONCURRENCY)
        .put("partitionRate", RATE);
    assertEquals(200, api.as(tenant).post("configure", configure).status());
    var push = Json.object();
    var items = push.putArray("items");
    for (int job = 0; job < JOBS_PER_PARTITION; job++) {
      PARTITIONS.forEach(
          p -> items.addObject().put("queue", queue).put("partition", p).put("payload", p));
    }
    assertEquals(201, api.as(tenant).post("push", push).status());
  }

  void step(Random random) {
    int choice = random.nextInt(20);
    var job = choice < 9 ? null : held.poll();
    if (job == null) {
      held.addAll(pop(1 + random.nextInt(3), random.nextInt(3)));
    } else if (choice < 12) {
      // It goes behind the others, so that jobs finish out of order.
      renew(job.delivery().lease());
      held.add(job);
    } else if (choice < 15) {
      acknowledge(job, random.nextBoolean() ? "failed" : "retry", false);
    } else if (random.nextInt(30) > 0) {
      acknowledge(job, "completed", choice == 19);
    }
  }

  private List<Job> pop(int batch, int partitions) {
    var path = "/api/v1/pop/queue/%s?batch=%d&partitions=%d".formatted(queue, batch, partitions);
    long start = System.nanoTime();
    var response = api.as(tenant).get(path);
    long end = System.nanoTime();
    var jobs = new ArrayList<Job>();
    if (response.status() == 200) {
      for (var message : response.json().get("messages")) {
        var delivery =
            new Delivery(
                message.get("partition").stringValue(),
                message.get("offset").longValue(),
                message.get("leaseId").stringValue(),
                message.get("deliveryAttempt").intValue(),
                start,
                end);
        history.add(delivery);
        jobs.add(new Job(delivery, message));
      }
    }
    return jobs;
  }

  private void renew(String lease) {
    long start = System.nanoTime();
    var response = api.as(tenant).post("lease/" + lease + "/extend", "{\"seconds\":1}");
    if (response.status() == 200 && response.json().get("success").booleanValue()) {
      history.add(new Renewal(lease, start, System.nanoTime()));
    }
  }

  private void acknowledge(Job job, String status, boolean inTransaction) {
    var body = Json.object();
    var ack = new Message(job.message()).ack(status).put("type", "ack");
    body.putArray(inTransaction ? "operations" : "acknowledgments").add(ack);
    var path = inTransaction ? "/api/v1/transaction" : "/api/v1/ack/batch";
    long start = System.nanoTime();
    var response = api.as(tenant).post(path, body);
    long end = System.nanoTime();
    Boolean success = null;
    if (response.status() == 200) {
      var result = inTransaction ? response.json() : response.json().get(0);
      boolean refused = result.path("error").asString("").contains("invalid or expired lease");
      success =
          result.get("success").booleanValue() ? Boolean.TRUE : refused ? Boolean.FALSE : null;
    }
    history.add(new Ack(job.delivery(), status.equals("completed"), success, start, end));
  }

  /** Completes whatever is left; returns the jobs that vanished without an acknowledgement. */
  List<String> drain() {
    held.forEach(job -> acknowledge(job, "completed", false));
    var depth = "/api/v1/resources/queues/" + queue + "/depth";
    Await.until(
        "the queue " + queue + " is worked off",
        () -> {
          for (var jobs = pop(100, 0); !jobs.isEmpty(); jobs = pop(100, 0)) {
            jobs.forEach(job -> acknowledge(job, "completed", false));
          }
          return api.as(tenant).get(depth).json().path("pending").asInt(-1) == 0;
        });
    return PARTITIONS.stream()
        .flatMap(p -> history.open(p, JOBS_PER_PARTITION, Long.MAX_VALUE).stream().map(o -> p + o))
        .toList();
  }
}
