package dev.queencell.cell.queue;

import static dev.queencell.cell.api.Api.encode;
import static dev.queencell.cell.queue.QueueCommands.body;

import dev.queencell.platform.TextTable;
import tools.jackson.databind.util.RawValue;

/**
 * The commands of {@code tools/queue.sh} that act as an ordinary client: push, pop, ack and
 * configure.
 */
record MessageCommands(QueueCommands calls, QueueOptions options) {
  private static final int NO_CONTENT = 204;

  void push() throws InterruptedException {
    var response = calls.push(options.partition, options.transactionId, options.payload);
    var result = response.json().path(0);
    if (!result.path("status").asString("").matches("queued|buffered|duplicate")) {
      throw new IllegalStateException(result.path("error").asString("the message was not stored"));
    }
    calls.show(
        response.body(),
        new TextTable("STATUS", "ID").row(result.path("status"), result.path("transaction_id")));
  }

  void pop() throws InterruptedException {
    calls.requireQueue();
    if (options.group.isEmpty()) {
      calls.requireNoNewDefaultGroup();
    }
    var path =
        "/api/v1/pop/queue/"
            + encode(options.name)
            + (options.partition.isEmpty() ? "" : "/partition/" + encode(options.partition))
            + "?batch=%s&wait=%s"
                .formatted(options.limit.isEmpty() ? "1" : options.limit, options.waits)
            + (options.group.isEmpty() ? "" : "&consumerGroup=" + encode(options.group));
    var response = calls.api().get(path);
    var table = new TextTable("PARTITION", "PARTITION-ID", "ID", "LEASE", "PAYLOAD");
    if (response.status() == NO_CONTENT) {
      calls.show("{\"messages\":[]}", table);
      return;
    }
    for (var message : calls.requireSuccess(response).json().path("messages")) {
      table.row(
          message.path("partition"),
          message.path("partitionId"),
          message.path("transactionId"),
          message.path("leaseId"),
          QueueCommands.excerpt(message.path("data")));
    }
    calls.show(response.body(), table);
  }

  void ack() throws InterruptedException {
    var body =
        body(
            "partitionId",
            options.name,
            "transactionId",
            options.transactionId,
            "leaseId",
            options.leaseId,
            "consumerGroup",
            options.group,
            "status",
            options.status,
            "error",
            options.error);
    var response = calls.post("ack", body);
    var result = response.json().path(0);
    if (!result.path("success").asBoolean(false)) {
      throw new IllegalStateException(
          result.path("error").asString("the acknowledgement was refused"));
    }
    calls.show(
        response.body(), new TextTable("STATUS", "ID").row(options.status, options.transactionId));
  }

  void configure() throws InterruptedException {
    var response =
        calls.post(
            "configure",
            body("queue", options.name).putRawValue("options", new RawValue(options.queueOptions)));
    var table = new TextTable("OPTION", "VALUE");
    response
        .json()
        .path("options")
        .forEachEntry((name, value) -> table.row(name, value.toString()));
    calls.show(response.body(), table);
  }
}
