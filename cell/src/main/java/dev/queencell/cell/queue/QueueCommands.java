package dev.queencell.cell.queue;

import static dev.queencell.cell.api.Api.encode;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;

import dev.queencell.cell.api.Api;
import dev.queencell.cell.api.Api.Response;
import dev.queencell.platform.TextTable;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/**
 * The commands of the admin tool {@code tools/queue.sh}: each calls the HTTP API, and prints the
 * response as a table or as JSON. A refusal becomes an {@link IllegalStateException} with the
 * server's error message.
 */
record QueueCommands(QueueOptions options, Api api, PrintWriter out, PrintWriter err) {
  private static final int EXCERPT_CHARACTERS_MAX = 100;
  private static final String ROWS_DEFAULT = "20";
  private static final String PAGE_ROWS = "1000";
  private static final String QUEUE_MODE_GROUP = "__QUEUE_MODE__";
  private static final String JOB_HEADINGS = "JOB STATE QUEUE TOTAL MOVED SKIPPED CAUSE NOTE";

  /** Leaves most of a small plan's request rate to the tenant's programs. */
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /** What is polled outlives a restart of the broker, so a poll is retried for this long. */
  private static final Duration POLL_SILENCE_MAX = Duration.ofMinutes(2);

  void run() throws InterruptedException {
    switch (options.command) {
      case "list" -> list();
      case "partitions" -> partitions();
      case "groups" -> groups();
      case "peek" -> peek();
      case "push" -> new MessageCommands(this, options).push();
      case "pop" -> new MessageCommands(this, options).pop();
      case "ack" -> new MessageCommands(this, options).ack();
      case "configure" -> new MessageCommands(this, options).configure();
      case "target" -> new TargetCommands(this, options).show();
      case "set-target" -> new TargetCommands(this, options).set();
      case "test-target" -> new TargetCommands(this, options).test();
      case "remove-target" -> new TargetCommands(this, options).remove();
      case "dead-letter" -> deadLetter();
      case "end-lease" -> endLease();
      case "causes" -> causes();
      case "letters" -> letters();
      case "replay" -> replay();
      case "jobs" -> jobs();
      case "stop" -> showJob(call("DELETE", "dlq/replay/" + encode(options.name), ""));
      case "pause" -> setPaused(true, options.pops || !options.pushes, options.pushes);
      case "resume" ->
          setPaused(false, options.pops || !options.pushes, options.pushes || !options.pops);
      case "purge" -> purge();
      default -> throw new AssertionError(options.command);
    }
  }

  private void list() throws InterruptedException {
    var all = JsonNodeFactory.instance.objectNode();
    var queues = all.putArray("queues");
    JsonNode page;
    do {
      var offset = Integer.toString(queues.size());
      page = get("status/queues", "limit", PAGE_ROWS, "offset", offset).json().path("queues");
      page.forEach(queues::add);
    } while (!page.isEmpty());
    show(
        all.toString(),
        "QUEUE PARTITIONS BACKLOG LEASED DEAD PAUSED",
        queues,
        (table, queue) ->
            table.row(
                queue.path("name"),
                queue.path("partitions"),
                queue.at("/messages/pending"),
                queue.at("/messages/processing"),
                queue.at("/messages/deadLetter"),
                pauses(queue.path("paused"))));
  }

  private void partitions() throws InterruptedException {
    var response =
        get(
            "resources/queues/" + encode(options.name),
            "partitionLimit",
            rows(),
            "partitionName",
            options.partition);
    show(
        response.body(),
        "PARTITION BACKLOG LEASED STORED DEAD LAST-PUSH",
        response.json().path("partitions"),
        (table, one) ->
            table.row(
                one.path("name"),
                one.at("/stats/pending"),
                one.at("/stats/processing"),
                one.at("/stats/total"),
                one.at("/stats/deadLetter"),
                one.path("newestMessage")));
  }

  private void groups() throws InterruptedException {
    var groups = JsonNodeFactory.instance.arrayNode();
    for (var group : get("consumer-groups").json()) {
      if (options.name.isEmpty() || text(group, "queueName").equals(options.name)) {
        groups.add(group);
      }
    }
    var table = table("QUEUE GROUP BACKLOG AGE-S WAITING REASON PARTITION UNTIL OFFSET BY ERROR");
    var targets =
        groups.valueStream().anyMatch(QueueCommands::mayAwaitTarget)
            ? troubledTargets()
            : Map.<String, JsonNode>of();
    for (var group : groups) {
      var target = mayAwaitTarget(group) ? targets.get(text(group, "queueName")) : null;
      table.row(
          group.path("queueName"),
          group.path("name"),
          group.path("totalLag"),
          group.path("maxTimeLag"),
          group.path("waitingConsumers"),
          target == null ? group.path("reason") : "target_" + text(target, "state"),
          group.at("/head/partition"),
          text(group, "reason").equals("delayed")
              ? group.at("/head/dueAt")
              : either(group.at("/head/leaseExpiresAt"), group.at("/head/retryAt")),
          group.at("/head/offset"),
          client(either(group.path("pauser"), group.at("/head/holder"))),
          (target == null ? group : target).at("/lastError/message"));
    }
    show(groups.toString(), table);
  }

  private static boolean mayAwaitTarget(JsonNode group) {
    return text(group, "name").equals(QUEUE_MODE_GROUP) && text(group, "alarm").equals("failing");
  }

  /** The failing and stopped targets by queue; none if the server refuses to list them. */
  private Map<String, JsonNode> troubledTargets() throws InterruptedException {
    return api.get("/api/v1/resources/targets")
        .json()
        .path("targets")
        .valueStream()
        .filter(target -> !text(target, "state").equals("healthy"))
        .collect(toMap(target -> text(target, "queue"), target -> target));
  }

  private Response messagesAfter(String after) throws InterruptedException {
    return get(
        "messages?from=1970-01-01",
        "queue",
        options.name,
        "partition",
        options.partition,
        "contains",
        options.contains,
        "transactionId",
        options.transactionId,
        "limit",
        rows(),
        "after",
        after);
  }

  /** Shows the first page that has a message. */
  private void peek() throws InterruptedException {
    requireQueue();
    var response = messagesAfter("");
    var found = response.json();
    while (found.path("messages").isEmpty() && found.path("next").isString()) {
      response = messagesAfter(found.get("next").stringValue());
      found = response.json();
    }
    show(
        response.body(),
        "CREATED PARTITION ID STATUS PAYLOAD",
        found.path("messages"),
        (table, message) ->
            table.row(
                message.path("createdAt"),
                message.path("partition"),
                message.path("transactionId"),
                message.path("status"),
                excerpt(message.path("payload"))));
    if (!found.path("complete").asBoolean(true)) {
      note(
          "the broker reached its scan limit and left messages out; narrow the search with"
              + " --partition");
    }
  }

  private void deadLetter() throws InterruptedException {
    var response = intervene(body().put("offset", Long.parseLong(options.offset)));
    showCursor(response, "DEAD-OFFSET", response.json().path("offset"));
  }

  private void endLease() throws InterruptedException {
    showCursor(intervene(body("leaseId", options.leaseId)), "LEASE", "ended");
  }

  /** Sends the command to the group's cursor in the partition. */
  private Response intervene(ObjectNode body) throws InterruptedException {
    var group = options.group.isEmpty() ? QUEUE_MODE_GROUP : options.group;
    return post(
        "consumer-groups/%s/queues/%s/partitions/%s/%s"
            .formatted(
                encode(group), encode(options.name), encode(options.partition), options.command),
        body);
  }

  private void showCursor(Response response, String heading, Object outcome) {
    var cursor = response.json();
    show(
        response.body(),
        new TextTable("QUEUE", "GROUP", "PARTITION", heading)
            .row(
                cursor.path("queueName"),
                cursor.path("consumerGroup"),
                cursor.path("partitionName"),
                outcome));
  }

  private void causes() throws InterruptedException {
    var response = signatures(options.group);
    show(
        response.body(),
        "LETTERS NEWEST CAUSE",
        response.json().path("signatures"),
        (table, cause) -> table.row(cause.path("n"), cause.path("newest"), cause.path("text")));
  }

  private Response signatures(String group) throws InterruptedException {
    var path = "analytics/dlq-signatures";
    return get(path, "queue", options.name, "consumerGroup", group, "limit", PAGE_ROWS);
  }

  /** The cause that {@code --cause} names, also when it was copied from a table. */
  private String cause() throws InterruptedException {
    if (options.cause.isEmpty()) {
      return "";
    }
    var alike =
        signatures("")
            .json()
            .path("signatures")
            .valueStream()
            .map(signature -> text(signature, "text"))
            .filter(cause -> asShown(cause).equals(asShown(options.cause)))
            .toList();
    return alike.size() == 1 && !alike.getFirst().isEmpty() ? alike.getFirst() : options.cause;
  }

  private static String asShown(String cause) {
    return TextTable.printable(cause).stripTrailing();
  }

  private void letters() throws InterruptedException {
    requireQueue();
    var response =
        get(
            "dlq",
            "queue",
            options.name,
            "consumerGroup",
            options.group,
            "signature",
            cause(),
            "errorContains",
            options.contains,
            "limit",
            rows());
    show(
        response.body(),
        "FAILED GROUP PARTITION ERROR PAYLOAD",
        response.json().path("messages"),
        (table, letter) ->
            table.row(
                letter.path("failedAt"),
                letter.path("consumerGroup"),
                letter.path("partition"),
                excerpt(letter.path("errorMessage")),
                excerpt(letter.path("data"))));
  }

  private void replay() throws InterruptedException {
    var body = body("queue", options.name, "signature", cause(), "consumerGroup", options.group);
    body.setAll(body("before", options.before, "toQueue", options.toQueue));
    if (options.allGroups) {
      body.put("allGroups", true);
    }
    putWhole(body, "limit", options.limit);
    putWhole(body, "perSecond", options.perSecond);
    var job = post("dlq/replay", body);
    if (text(job.json(), "total").equals("0")) {
      note("no dead letter matches; 'causes' lists the texts that --cause takes");
    }
    if (options.waits) {
      job = follow(job);
    }
    showJob(job);
    if (!text(job.json(), "state").matches("running|done")) {
      throw new IllegalStateException("the job ended before all dead letters were replayed");
    }
  }

  /** Reports a job's progress until the job ends, and returns its last state. */
  private Response follow(Response started) throws InterruptedException {
    var response = started;
    var reported = "";
    for (var job = response.json(); text(job, "state").equals("running"); job = response.json()) {
      var waitsFor = text(job, "waitsFor");
      var progress =
          "job %s: %s of %s moved%s"
              .formatted(
                  text(job, "job"),
                  text(job, "moved"),
                  text(job, "total"),
                  waitsFor.isEmpty() ? "" : "; " + waitsFor);
      if (!progress.equals(reported)) {
        note(progress);
      }
      reported = progress;
      response = poll("dlq/replay/" + encode(text(job, "job")));
    }
    return response;
  }

  /** Reads a route after a pause, and retries while the server throttles or is unavailable. */
  Response poll(String route) throws InterruptedException {
    long deadline = System.nanoTime() + POLL_SILENCE_MAX.multipliedBy(options.patience).toNanos();
    while (true) {
      Thread.sleep(POLL_INTERVAL);
      var response = api.get("/api/v1/" + route);
      boolean isTransient =
          response.status() == 0 || response.status() == 429 || response.status() >= 500;
      if (!isTransient || System.nanoTime() - deadline >= 0) {
        return requireSuccess(response);
      }
    }
  }

  private void jobs() throws InterruptedException {
    var response = get("dlq/replay", "queue", options.name);
    show(response.body(), JOB_HEADINGS, response.json().path("jobs"), QueueCommands::addJob);
  }

  private void showJob(Response job) {
    var table = table(JOB_HEADINGS);
    addJob(table, job.json());
    show(job.body(), table);
  }

  private static void addJob(TextTable table, JsonNode job) {
    table.row(
        job.path("job"),
        job.path("state"),
        job.path("queue"),
        job.path("total"),
        job.path("moved"),
        job.path("skipped"),
        job.path("signature"),
        either(job.path("error"), job.path("waitsFor")));
  }

  private void setPaused(boolean isPaused, boolean pops, boolean pushes)
      throws InterruptedException {
    requireQueue();
    var body = body("queue", options.name);
    var paused = body.putObject("options").putObject("paused");
    if (pops) {
      paused.put("pops", isPaused);
    }
    if (pushes) {
      paused.put("pushes", isPaused);
    }
    var response = post("configure", body);
    var queue = response.json();
    show(
        response.body(),
        new TextTable("QUEUE", "PAUSED")
            .row(queue.path("queue"), pauses(queue.at("/options/paused"))));
  }

  private void purge() throws InterruptedException {
    var response = post("purge", body("queue", options.name, "partition", options.partition));
    var purged = response.json();
    show(
        response.body(),
        new TextTable("QUEUE", "PARTITION", "DELETED")
            .row(purged.path("queue"), purged.path("partition"), purged.path("deleted")));
  }

  /** A mistyped name must neither look like an empty queue nor create one. */
  void requireQueue() throws InterruptedException {
    get("resources/queues/" + encode(options.name) + "/depth", "partitionLimit", "1");
  }

  /** A default group that a look has made would never pop again, and hold up retention for ever. */
  void requireNoNewDefaultGroup() throws InterruptedException {
    var names =
        get("consumer-groups")
            .json()
            .valueStream()
            .filter(group -> text(group, "queueName").equals(options.name))
            .map(group -> text(group, "name"))
            .toList();
    if (!names.contains(QUEUE_MODE_GROUP)) {
      throw new QueueOptions.WrongUse(
          "pop needs --group, since this queue has no default group; 'groups' lists its groups, and 'peek' only looks at its messages");
    }
  }

  private String rows() {
    return options.limit.isEmpty() ? ROWS_DEFAULT : options.limit;
  }

  /** Calls a route with a query of those names and values whose value is not empty. */
  private Response get(String route, String... namesAndValues) throws InterruptedException {
    var query = new StringJoiner("&", route.contains("?") ? "&" : "?", "").setEmptyValue("");
    body(namesAndValues)
        .forEachEntry((name, value) -> query.add(name + "=" + encode(value.stringValue())));
    return call("GET", route + query, "");
  }

  /** Sends the payload as it was typed, digit for digit. */
  Response push(String partition, String id, String payload) throws InterruptedException {
    var item = body("queue", options.name, "partition", partition, "transactionId", id);
    var body = body();
    body.putArray("items").add(item.putRawValue("payload", new RawValue(payload)));
    return post("push", body);
  }

  Response post(String route, ObjectNode body) throws InterruptedException {
    return call("POST", route, body.toString());
  }

  Response call(String method, String route, String body) throws InterruptedException {
    return requireSuccess(api.send(method, "/api/v1/" + route, body));
  }

  Response requireSuccess(Response response) {
    if (response.status() == 0) {
      var hint = response.body().contains("PKIX") ? "; name its certificate with --ca-file" : "";
      throw new IllegalStateException(
          "no response from %s: %s%s".formatted(api.url(), response.body(), hint));
    }
    var json = response.json();
    if (response.isSuccess() && !json.isMissingNode()) {
      return response;
    }
    var reason = json.path("error").asString("no JSON from " + api.url());
    var hint =
        text(json, "code").equals("replay_reaches_others")
            ? "; add --to QUEUE or --all-groups"
            : "";
    throw new IllegalStateException("%s (HTTP %d)%s".formatted(reason, response.status(), hint));
  }

  /** An object of those names and values whose value is not empty. */
  static ObjectNode body(String... namesAndValues) {
    var body = JsonNodeFactory.instance.objectNode();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      if (!namesAndValues[i + 1].isEmpty()) {
        body.put(namesAndValues[i], namesAndValues[i + 1]);
      }
    }
    return body;
  }

  /** Adds the number of an option, if that was given. */
  static void putWhole(ObjectNode body, String name, String value) {
    if (!value.isEmpty()) {
      body.put(name, Integer.parseInt(value));
    }
  }

  private static TextTable table(String headings) {
    return new TextTable(headings.split(" ", -1));
  }

  private void show(
      String json, String headings, JsonNode rows, BiConsumer<TextTable, JsonNode> addRow) {
    var table = table(headings);
    rows.forEach(row -> addRow.accept(table, row));
    show(json, table);
  }

  void show(String json, TextTable table) {
    out.append(options.json ? json + "\n" : table.render()).flush();
  }

  void note(String text) {
    err.printf("queue.sh: %s%n", TextTable.printable(text));
  }

  /** What is paused, such as {@code pops,pushes}; a dash when nothing is. */
  private static String pauses(JsonNode paused) {
    var names =
        paused
            .propertyStream()
            .filter(pause -> pause.getValue().asBoolean(true) && !pause.getValue().isNull())
            .map(Map.Entry::getKey)
            .collect(joining(","));
    return names.isEmpty() ? "-" : names;
  }

  /** Who a client is; a dash when there is none. */
  private static String client(JsonNode client) {
    return isMissing(client)
        ? "-"
        : Stream.of("name", "address", "userAgent")
            .filter(client::hasNonNull)
            .map(field -> text(client, field))
            .collect(joining(" "));
  }

  private static JsonNode either(JsonNode first, JsonNode second) {
    return isMissing(first) ? second : first;
  }

  private static String text(JsonNode object, String field) {
    return object.path(field).asString("");
  }

  private static boolean isMissing(JsonNode value) {
    return value.isNull() || value.isMissingNode();
  }

  /** The beginning of a value, as JSON. */
  static String excerpt(JsonNode value) {
    var json = value.isMissingNode() ? "null" : value.toString();
    return json.codePointCount(0, json.length()) <= EXCERPT_CHARACTERS_MAX
        ? json
        : json.substring(0, json.offsetByCodePoints(0, EXCERPT_CHARACTERS_MAX - 1)) + "…";
  }
}
