package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.platform.Json;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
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
    /** Works off an old backlog. */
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
  private final HttpClient http;
  private final String brokerUrl;
  private final String tenant;
  private String leaseId;

  DrawnWorker(Habit habit, Random random, HttpClient http, String brokerUrl, String tenant) {
    this.habit = habit;
    this.http = http;
    this.brokerUrl = brokerUrl;
    this.tenant = tenant;
    deathMinute = random.nextInt(20, 30);
    delivery =
        List.of("shared", "ordered", "span").get(random.nextInt(habit == Habit.THROTTLED ? 2 : 3));
    var body = Json.object().put("queue", "jobs");
    var options =
        body.putObject("options")
            .put("delivery", delivery)
            .put("leaseTime", 150)
            .put("retryLimit", 100);
    if (habit == Habit.THROTTLED) {
      options.put("partitionRate", 1).put("partitionRateSeconds", random.nextInt(60, 600));
    }
    call("configure", body);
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
        call("lease/" + leaseId + "/extend", Json.object().put("seconds", 150));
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
    call("push", body);
  }

  void work(int batch, String status) {
    for (var message : pop(batch)) {
      var ack = Json.object().put("status", status);
      List.of("transactionId", "partitionId", "leaseId")
          .forEach(id -> ack.set(id, message.get(id)));
      call("ack", ack);
    }
  }

  private JsonNode pop(int batch) {
    return call("pop/queue/jobs?wait=false&batch=" + batch, null).path("messages");
  }

  private JsonNode call(String path, JsonNode body) {
    var request =
        HttpRequest.newBuilder(URI.create(brokerUrl + "/api/v1/" + path))
            .header("x-queen-tenant", tenant);
    if (body != null) {
      request
          .header("content-type", "application/json")
          .POST(BodyPublishers.ofString(body.toString()));
    }
    var response = http.sendAsync(request.build(), BodyHandlers.ofString()).join();
    assertEquals(2, response.statusCode() / 100, response::body);
    return Json.mapper().readTree(response.body());
  }

  @Override
  public String toString() {
    return "%s, %s, dead from minute %d".formatted(habit, delivery, deathMinute);
  }
}
