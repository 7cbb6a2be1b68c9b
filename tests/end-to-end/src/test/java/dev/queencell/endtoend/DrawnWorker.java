package dev.queencell.endtoend;

import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.Message;
import java.util.List;
import java.util.Random;
import tools.jackson.databind.JsonNode;

/**
 * One tenant's producer and consumer, which act once a minute. The consumer dies at a drawn minute.
 */
final class DrawnWorker {
  enum Habit {
    KEEPS_UP,
    THROTTLED,
    /** Drains an old backlog. */
    CATCHES_UP,
    /** The same with a partition for each message. */
    MANY_PARTITIONS,
    POLLS_RARELY,
    /** Renews the lease of one job. */
    LONG_JOB,
    TOO_SLOW,
    FAILS
  }

  final Habit habit;
  final int deathMinute;
  private final String delivery;
  private final ApiClient client;
  private String leaseId;

  DrawnWorker(Habit habit, Random random, ApiClient client) {
    this.habit = habit;
    this.client = client;
    deathMinute = random.nextInt(20, 30);
    delivery =
        List.of("shared", "ordered", "span").get(random.nextInt(habit == Habit.THROTTLED ? 2 : 3));
    var body = Json.object().put("queue", "jobs");
    var options =
        body.putObject("options")
            .put("delivery", delivery)
            .put("leaseTime", 150)
            .put("retryLimit", 100)
            .put("retryDelay", 0);
    if (habit == Habit.THROTTLED) {
      options.put("partitionRate", 1).put("partitionRateSeconds", random.nextInt(60, 600));
    }
    client.postOk("configure", body);
    push(
        switch (habit) {
          case CATCHES_UP, MANY_PARTITIONS, POLLS_RARELY, TOO_SLOW -> random.nextInt(200, 300);
          default -> 1;
        });
  }

  void act(int minute) {
    boolean hasProducer =
        habit == Habit.KEEPS_UP || habit == Habit.THROTTLED || habit == Habit.TOO_SLOW;
    if (hasProducer && minute <= deathMinute) {
      push(2);
    }
    if (minute >= deathMinute || (habit == Habit.POLLS_RARELY && minute % 3 != 0)) {
      return;
    }
    switch (habit) {
      case KEEPS_UP -> work(10, "completed");
      case FAILS -> work(1, "failed");
      case LONG_JOB -> {
        leaseId = leaseId == null ? pop(1).get(0).get("leaseId").asString() : leaseId;
        client.postOk("lease/" + leaseId + "/extend", Json.object().put("seconds", 150));
      }
      default -> work(1, "completed");
    }
  }

  void push(int count) {
    var body = Json.object();
    for (int i = 0; i < count; i++) {
      var item = body.withArray("items").addObject().put("queue", "jobs").put("payload", i);
      item.put("partition", habit == Habit.MANY_PARTITIONS ? "p" + i : "p");
    }
    client.postOk("push", body);
  }

  void work(int batch, String status) {
    for (var message : pop(batch)) {
      client.postOk("ack", new Message(message).ack(status));
    }
  }

  private JsonNode pop(int batch) {
    return client.getOk("pop/queue/jobs?wait=false&batch=" + batch).path("messages");
  }

  @Override
  public String toString() {
    return "%s, %s, dead from minute %d".formatted(habit, delivery, deathMinute);
  }
}
