package dev.queencell.loader.neighbours;

import static dev.queencell.loader.neighbours.Bodies.KIB;
import static dev.queencell.loader.neighbours.Bodies.MIB;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.platform.Interrupts;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.function.IntFunction;

/** Noisy-neighbour scenarios in which a tenant loads the server through the SQS API. */
final class SqsUsers {
  static final List<Kind> KINDS =
      List.of(
          new Kind(
              "fifo-groups",
              "free: lists 500 consumer groups on 2,000 FIFO groups",
              SqsUsers::fifoGroups),
          new Kind(
              "delays", "free: receives from a queue with 900 different delays", SqsUsers::delays),
          new Kind(
              "dlq-chain",
              "pro: at its limit of message groups, fails messages through a chain of 4"
                  + " dead-letter queues",
              SqsUsers::deadLetterChain),
          new Kind(
              "move-tasks",
              "free: over its storage quota, moves 10 MiB back and forth between queues",
              SqsUsers::moveTasks),
          new Kind(
              "unread-receives",
              "pro: repeats a receive of 10 MiB 20 times a second and never reads the response",
              SqsUsers::unreadReceives));

  private static final String FIFO = "orders.fifo";

  private SqsUsers() {}

  /** Makes one tenant's SQS calls. A queue's name serves as its URL. */
  private record Sqs(Endpoint proxy, SqsKey key) {
    static Sqs of(TrialTenant tenant) {
      var pair = tenant.api.must("POST", SqsKey.PATH, null).json();
      return new Sqs(tenant.anonymous, SqsKey.of(pair));
    }

    Endpoint signed(String action, String body) {
      return proxy.with(key.headers(proxy.headers().get("Host"), action, body));
    }

    Endpoint.Response call(String action, String body) {
      return signed(action, body).post("/", body);
    }

    void must(String action, String body) {
      signed(action, body).must("POST", "/", body);
    }

    /** Creates queues, each with the one before it as its dead-letter queue. */
    void createChain(List<String> queues, int receivesMax) {
      for (int i = 0; i < queues.size(); i++) {
        var queue = Json.object().put("QueueName", queues.get(i));
        var attributes = queue.putObject("Attributes");
        if (queues.get(i).endsWith(".fifo")) {
          attributes.put("FifoQueue", "true");
        }
        if (i > 0) {
          var policy = Json.object().put("deadLetterTargetArn", arn(queues.get(i - 1)));
          attributes.put("RedrivePolicy", policy.put("maxReceiveCount", receivesMax).toString());
        }
        must("CreateQueue", queue.toString());
      }
    }

    /** Sends a batch; the function gives the fields of an entry. */
    void send(String queue, int count, IntFunction<String> fields) {
      var entries = Bodies.array(count, n -> "{\"Id\":\"%d\",%s}".formatted(n, fields.apply(n)));
      must("SendMessageBatch", "{\"QueueUrl\":\"%s\",\"Entries\":%s}".formatted(queue, entries));
    }
  }

  private static String inGroup(int group, String body) {
    return "\"MessageBody\":%s,\"MessageGroupId\":\"%d\",\"MessageDeduplicationId\":\"%2$d\""
        .formatted(body, group);
  }

  private static Runnable fifoGroups(Trial trial) {
    var tenant = trial.tenant("free");
    var sqs = Sqs.of(tenant);
    var pop = "/api/v1/pop/queue/" + FIFO + "?subscriptionMode=all&batch=1&autoAck=true";
    tenant.withoutRateLimits(() -> {
      sqs.createChain(List.of(FIFO), 0);
      for (int batch = 0; batch < 200; batch++) {
        int first = 10 * batch;
        sqs.send(FIFO, 10, n -> inGroup(first + n, "\"order\""));
      }
      int made = 0;
      while (made < 500 && tenant.api.get(pop + "&consumerGroup=g" + made).isOk()) {
        made++;
      }
    });
    return trial.repeat(1, 2, _ -> tenant.api.get("/api/v1/consumer-groups"));
  }

  private static Runnable moveTasks(Trial trial) {
    var tenant = trial.tenant("free");
    var sqs = Sqs.of(tenant);
    // Only a dead-letter queue can be the source of a move task.
    var queues = List.of("failed", "retried", "jobs");
    tenant.withoutRateLimits(() -> {
      sqs.createChain(queues, 5);
      for (int batch = 0; batch < 10; batch++) {
        sqs.send("failed", 4, _ -> "\"MessageBody\":" + Bodies.random(250 * KIB));
      }
    });
    tenant.limit("max_retained_bytes", 4 * MIB);
    var starts =
        trial.repeat(
            2,
            1,
            n ->
                sqs.call(
                    "StartMessageMoveTask",
                    "{\"SourceArn\":\"%s\",\"DestinationArn\":\"%s\"}"
                        .formatted(arn(queues.get(n % 2)), arn(queues.get(1 - n % 2)))));
    return () -> {
      long before = sumOfQueues(trial, tenant, "retainedBytes") / MIB;
      starts.run();
      long after = sumOfQueues(trial, tenant, "retainedBytes") / MIB;
      if (after > before) {
        trial.fail("the stored data grew from %d to %d MiB".formatted(before, after));
      }
    };
  }

  private static String arn(String queue) {
    return "arn:aws:sqs:us-east-1:000000000000:" + queue;
  }

  /**
   * The sum of a field over a tenant's queues; the trial fails when the cell does not report it.
   */
  private static long sumOfQueues(Trial trial, TrialTenant tenant, String field) {
    var response = tenant.api.get("/api/v1/resources/queues");
    if (!response.isOk()) {
      trial.fail("list of queues " + response.outcome());
      return 0;
    }
    var queues = response.json().path("queues").valueStream();
    return queues.mapToLong(queue -> queue.path(field).asLong(0)).sum();
  }

  /** Runs a load, after which a tenant may have at most this many partitions. */
  private static Runnable within(
      int partitionsMax, Trial trial, TrialTenant tenant, Runnable load) {
    return () -> {
      load.run();
      long partitions = sumOfQueues(trial, tenant, "partitions");
      if (partitions > partitionsMax) {
        trial.fail("%d partitions, where %d are allowed".formatted(partitions, partitionsMax));
      }
    };
  }

  private static Runnable delays(Trial trial) {
    var tenant = trial.tenant("free");
    tenant.limit("max_partitions_per_queue", 200);
    var sqs = Sqs.of(tenant);
    tenant.withoutRateLimits(() -> {
      sqs.createChain(List.of("later"), 0);
      for (int batch = 0; batch < 90; batch++) {
        int first = 10 * batch + 1;
        sqs.send("later", 10, n -> "\"MessageBody\":\"m\",\"DelaySeconds\":" + (first + n));
      }
    });
    var receives = trial.repeat(4, 2, _ -> sqs.call("ReceiveMessage", "{\"QueueUrl\":\"later\"}"));
    return within(200, trial, tenant, receives);
  }

  private static Runnable deadLetterChain(Trial trial) {
    var tenant = trial.tenant("pro");
    var sqs = Sqs.of(tenant);
    var queues = List.of("e.fifo", "d.fifo", "c.fifo", "b.fifo", "a.fifo");
    sqs.createChain(queues, 1);
    sqs.send(queues.getLast(), 10, n -> inGroup(n, "\"order\""));
    tenant.limit("max_message_groups", 10);
    var receives =
        trial.repeat(
            20,
            1,
            n -> sqs.call("ReceiveMessage", givingBack(queues.reversed().get(n % queues.size()))));
    return within(20, trial, tenant, receives);
  }

  /** A receive whose messages are visible again at once. */
  private static String givingBack(String queue) {
    return "{\"QueueUrl\":\"%s\",\"MaxNumberOfMessages\":10,\"VisibilityTimeout\":0}"
        .formatted(queue);
  }

  private static Runnable unreadReceives(Trial trial) {
    var sqs = Sqs.of(trial.tenant("pro"));
    sqs.createChain(List.of(FIFO), 0);
    for (int message = 0; message < 10; message++) {
      var entry = inGroup(message, Bodies.random(1000 * KIB));
      sqs.send(FIFO, 1, _ -> entry);
    }
    var receive =
        "{\"QueueUrl\":\"%s\",\"MaxNumberOfMessages\":10,\"ReceiveRequestAttemptId\":\"a\"}"
            .formatted(FIFO);
    sqs.must("ReceiveMessage", receive);
    // The bytes of the set-up must not count towards the tenant's byte rate.
    Interrupts.sleep(1000);
    var body = receive.getBytes(UTF_8);
    var signed = sqs.signed("ReceiveMessage", receive);
    Trial.Upload whole = socket -> socket.getOutputStream().write(body);
    return trial.paced(
        20, Integer.MAX_VALUE, 1, _ -> trial.leaveOpen(signed, "POST", "/", body.length, whole));
  }
}
