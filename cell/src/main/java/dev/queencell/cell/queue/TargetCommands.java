package dev.queencell.cell.queue;

import static dev.queencell.cell.queue.QueueCommands.body;
import static dev.queencell.cell.queue.QueueCommands.putWhole;

import dev.queencell.cell.api.Api;
import dev.queencell.platform.TextFile;
import dev.queencell.platform.TextTable;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The commands of {@code tools/queue.sh} for a queue's target, the HTTP endpoint to which its
 * messages are delivered. Secrets come from files, since other users can see a command line.
 */
record TargetCommands(QueueCommands calls, QueueOptions options) {
  private static final int NOT_FOUND = 404;
  private static final int FILE_BYTES_MAX = 16_384;

  /** In a partition of its own, a test that fails blocks no job of an ordered queue. */
  private static final String TEST_PARTITION = "script-test";

  /** How much longer than one call a test waits for its outcome. */
  private static final Duration TEST_MARGIN = Duration.ofSeconds(10);

  private String route() {
    return "resources/queues/" + Api.encode(options.name) + "/target";
  }

  /** Shows one queue's target, or lists all. */
  void show() throws InterruptedException {
    if (!options.name.isEmpty()) {
      var response = calls.call("GET", route(), "");
      calls.show(response.body(), details(response.json()));
      return;
    }
    var response = calls.call("GET", "resources/targets", "");
    var table = new TextTable("QUEUE", "URL", "STATE", "SINCE", "FAILED-AT", "LAST-ERROR");
    for (var one : response.json().path("targets")) {
      table.row(
          one.path("queue"),
          one.path("url"),
          one.path("state"),
          one.path("since"),
          one.at("/lastError/at"),
          one.at("/lastError/message"));
    }
    calls.show(response.body(), table);
  }

  /** Sets what was given. A target on a new host gets a new secret, which is shown only here. */
  void set() throws InterruptedException {
    var body = body("url", options.toQueue, "from", options.from);
    putWhole(body, "timeoutSeconds", options.timeoutSeconds);
    putWhole(body, "concurrency", options.concurrency);
    if (options.headersFile != null) {
      addHeaders(body.putObject("headers"));
    }
    String made = null;
    if (options.secretFile != null) {
      lines(options.secretFile).forEach(body.putArray("secrets")::add);
    } else if (!options.toQueue.isEmpty() && !keepsHost()) {
      made = Api.newTargetSecret();
      body.putArray("secrets").add(made);
    }
    var target = (ObjectNode) calls.call("PUT", route(), body.toString()).json();
    var table = details(target);
    if (made != null) {
      target.put("secret", made);
      table.row("secret", made);
    }
    calls.show(target.toString(), table);
    if (made != null) {
      calls.note("give this secret to the endpoint as QUEEN_TARGET_SECRET; it is not shown again");
    }
  }

  private boolean keepsHost() throws InterruptedException {
    var response = calls.api().get("/api/v1/" + route());
    if (response.status() == NOT_FOUND) {
      return false;
    }
    var host = calls.requireSuccess(response).json().path("host").asString();
    try {
      return host.equalsIgnoreCase(URI.create(options.toQueue).getHost());
    } catch (IllegalArgumentException e) {
      // The server says what is wrong, without quoting the query.
      return true;
    }
  }

  private void addHeaders(ObjectNode headers) {
    for (var line : lines(options.headersFile)) {
      var parts = line.split(":", 2);
      QueueOptions.refuseIf(parts.length < 2, "each line of --headers-file must be 'Name: value'");
      headers.put(parts[0].strip(), parts[1].strip());
    }
  }

  private static List<String> lines(Path file) {
    try (var in = Files.newInputStream(file)) {
      var text = TextFile.decode(in.readNBytes(FILE_BYTES_MAX));
      return text.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
    } catch (IOException e) {
      throw new IllegalStateException("can't read " + file, e);
    }
  }

  /**
   * Ends a rest or a stop, pushes an ordinary message, and waits for its completion or an error.
   */
  void test() throws InterruptedException {
    var before = calls.call("GET", route(), "").json();
    if (before.at("/lastError/kind").asString("").equals("off")) {
      throw new IllegalStateException(before.at("/lastError/message").asString());
    }
    if (!before.path("state").asString().equals("healthy") || before.hasNonNull("nextAttemptAt")) {
      calls.call("PUT", route(), "{\"resume\":true}");
    }
    var message = push();
    var patience =
        TEST_MARGIN
            .multipliedBy(options.patience)
            .plusSeconds(before.path("timeoutSeconds").asInt());
    long start = System.nanoTime();
    while (!isCompleted(message)) {
      var target = calls.poll(route()).json();
      if (!target.path("lastError").equals(before.path("lastError"))) {
        calls.show(target.toString(), details(target));
        throw new IllegalStateException("a call has failed; the test message stays in the queue");
      }
      if (System.nanoTime() - start > patience.toNanos()) {
        throw new IllegalStateException(
            "the test message is still waiting; 'groups' shows a pause or a backlog before it");
      }
    }
    calls.show("{\"completed\":true}", new TextTable("STATUS", "ID").row("completed", message));
  }

  /** Returns the message's transaction id. */
  private String push() throws InterruptedException {
    var id = "test-" + UUID.randomUUID();
    var payload = options.payload.isEmpty() ? "{\"test\":true}" : options.payload;
    var result = calls.push(TEST_PARTITION, id, payload).json().path(0);
    if (result.hasNonNull("error")) {
      throw new IllegalStateException(result.path("error").asString());
    }
    return id;
  }

  private boolean isCompleted(String id) throws InterruptedException {
    var route = "messages?from=1970-01-01&queue=" + Api.encode(options.name);
    var found = calls.poll(route + "&transactionId=" + id).json();
    return found.at("/messages/0/status").asString("").equals("completed");
  }

  void remove() throws InterruptedException {
    var response = calls.call("DELETE", route(), "");
    if (!response.json().path("deleted").asBoolean()) {
      throw new IllegalStateException("the queue '%s' has no target".formatted(options.name));
    }
    calls.show(response.body(), new TextTable("QUEUE", "TARGET").row(options.name, "removed"));
  }

  private static TextTable details(JsonNode target) {
    var url = target.path("url").asString() + (target.path("hasQuery").asBoolean() ? "?…" : "");
    var headers = target.path("headerNames").valueStream().map(JsonNode::asString).toList();
    var table =
        new TextTable("FIELD", "VALUE")
            .row("url", url)
            .row("headers", headers.isEmpty() ? "-" : String.join(", ", headers))
            .row("timeout", target.path("timeoutSeconds") + " s")
            .row("concurrency", target.path("concurrency"))
            .row(
                "state",
                target.path("state").asString() + " since " + target.path("since").asString());
    if (target.hasNonNull("nextAttemptAt")) {
      table.row("next attempt", target.path("nextAttemptAt"));
    }
    var error = target.path("lastError");
    if (error.isObject()) {
      table.row("last error", error.path("at").asString() + " " + error.path("message").asString());
      var kind = error.path("kind").asString();
      boolean isOver = target.path("state").asString().equals("healthy") && !kind.equals("off");
      table.row(isOver ? "if it recurs" : "what to do", advice(kind));
    }
    if (target.hasNonNull("stoppedBecause")) {
      table.row("stopped", whyStopped(target.path("stoppedBecause").asString()));
    }
    return table;
  }

  private static String advice(String kind) {
    return switch (kind) {
      case "unsent" -> "check the URL, its DNS name and certificate, and that the endpoint runs";
      case "no_consent" ->
          "check the URL, and that it leads to a receiver with the target's secret";
      case "busy" -> "the endpoint asks for fewer calls; lower --concurrency, or raise its limit";
      case "gone" -> "give the new URL with set-target --to, or remove the target";
      case "gateway" -> "see the host's logs: the handler is down, crashes, or runs for too long";
      case "timeout" -> "make the handler faster, or raise --timeout";
      case "off" -> "ask the operator to switch targets on, or pop the queue with a worker";
      case "unreadable" -> "set the URL and the secret again";
      default ->
          "a 401 usually means a wrong secret, and a 404 or a redirect a wrong URL;"
              + " otherwise see the endpoint's logs";
    };
  }

  private static String whyStopped(String cause) {
    var why =
        switch (cause) {
          case "gone" -> "the endpoint responded with 410";
          case "restored" -> "the cluster was restored from a backup";
          default -> "it was unreachable for three days";
        };
    return why + "; its messages stay, and set-target resumes it";
  }
}
