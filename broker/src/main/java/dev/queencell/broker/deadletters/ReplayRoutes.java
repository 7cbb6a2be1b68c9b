package dev.queencell.broker.deadletters;

import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Names;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.http.Uuids;
import dev.queencell.broker.json.BodyScan;
import dev.queencell.broker.store.ReplayJob;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.Json;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import tools.jackson.databind.node.ObjectNode;

/** {@code /api/v1/dlq/replay}: starts, shows and stops jobs that replay many dead letters. */
public final class ReplayRoutes {
  private static final String ALL = "/api/v1/dlq/replay";
  private static final String ONE = ALL + "/{job}";
  private static final int BODY_BYTES_MAX = 64 * 1024;
  private static final int PER_SECOND_DEFAULT = 100;
  private static final int PER_SECOND_MAX = 10_000;
  private static final Instant BEFORE_MAX = Instant.parse("9999-12-31T23:59:59Z");
  private static final List<String> FIELDS =
      List.of("queue", "consumerGroup", "signature", "before", "toQueue", "perSecond", "limit");

  private final ReplayRunner runner;
  private final Tenancy tenancy;
  private final BodyBudget bodies;

  public ReplayRoutes(ReplayRunner runner, Tenancy tenancy, BodyBudget bodies) {
    this.runner = runner;
    this.tenancy = tenancy;
    this.bodies = bodies;
  }

  public void register(RoutesConfig routes) {
    routes.post(ALL, this::start);
    routes.get(ALL, this::list);
    routes.get(ONE, ctx -> one(ctx, runner.jobs::find));
    routes.delete(
        ONE,
        ctx ->
            one(ctx, (tenant, id) -> runner.jobs.end(tenant, id, ReplayJob.State.STOPPED, null)));
  }

  private void start(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    ObjectNode request;
    try (var body = bodies.read(ctx, BODY_BYTES_MAX)) {
      request = Json.readObject(body.bytes());
    }
    var order = order(request);
    int limit = number(request, "limit", Integer.MAX_VALUE, Integer.MAX_VALUE);
    try {
      Answer.send(ctx, 202, document(runner.jobs.start(tenant, order, limit)));
    } finally {
      // A start that is in doubt may have happened too.
      runner.wake();
    }
  }

  private static ReplayJob.Order order(ObjectNode request) {
    // A misspelt filter must not replay everything.
    for (var field : request.propertyNames()) {
      if (!FIELDS.contains(field)) {
        throw BodyScan.bad(
            "%s is unknown; a replay takes %s".formatted(field, String.join(", ", FIELDS)));
      }
    }
    var queue = text(request, "queue");
    if (queue == null || queue.isEmpty()) {
      throw BodyScan.bad("queue is missing");
    }
    var group = text(request, "consumerGroup");
    var toQueue = text(request, "toQueue");
    return new ReplayJob.Order(
        Names.text(queue, "queue"),
        group == null || group.isEmpty() ? null : Names.text(group, "consumerGroup"),
        DeadLetters.checkedSignature(text(request, "signature")),
        before(text(request, "before")),
        toQueue == null ? null : Names.checked(toQueue.strip(), "toQueue"),
        number(request, "perSecond", PER_SECOND_DEFAULT, PER_SECOND_MAX));
  }

  private static String text(ObjectNode request, String field) {
    if (!request.hasNonNull(field)) {
      return null;
    }
    if (!request.get(field).isString()) {
      throw BodyScan.bad(field + " must be a string");
    }
    return request.get(field).stringValue();
  }

  private static int number(ObjectNode request, String field, int fallback, int max) {
    if (!request.hasNonNull(field)) {
      return fallback;
    }
    var value = request.get(field);
    if (!value.isInt() || value.intValue() < 1 || value.intValue() > max) {
      throw BodyScan.bad("%s must be a whole number from 1 to %d".formatted(field, max));
    }
    return value.intValue();
  }

  private static OffsetDateTime before(String text) {
    if (text == null) {
      return null;
    }
    var instant = Times.parse(text);
    if (instant == null || instant.isBefore(Instant.EPOCH) || instant.isAfter(BEFORE_MAX)) {
      throw BodyScan.bad("before must be a time like 2026-01-31T12:00:00Z, from 1970 to 9999");
    }
    return instant.atOffset(ZoneOffset.UTC);
  }

  private void list(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    var queue = Query.of(ctx).text("queue");
    var answer = Json.object();
    var rows = answer.putArray("jobs");
    for (var job : runner.jobs.list(tenant, queue == null ? null : Names.text(queue, "queue"))) {
      rows.add(document(job));
    }
    Answer.send(ctx, 200, answer);
  }

  private void one(Context ctx, BiFunction<UUID, UUID, Optional<ReplayJob>> action)
      throws IOException {
    var tenant = tenancy.of(ctx);
    var job =
        Optional.ofNullable(Uuids.parse(ctx.pathParam("job")))
            .flatMap(id -> action.apply(tenant, id))
            .orElseThrow(() -> new HttpProblem(404, "Replay job not found", null));
    Answer.send(ctx, 200, document(job));
  }

  private ObjectNode document(ReplayJob job) {
    var order = job.order();
    var progress = job.progress();
    return Json.object()
        .put("job", job.id().toString())
        .put("state", progress.state().word())
        .put("queue", order.queue())
        .put("consumerGroup", order.group())
        .put("signature", order.signature())
        .put("before", time(order.before()))
        .put("toQueue", order.toQueue())
        .put("perSecond", order.perSecond())
        .put("total", job.extent().total())
        .put("moved", progress.moved())
        .put("skipped", progress.skipped())
        .put("remaining", job.remaining())
        .put("waitsFor", job.isRunning() ? runner.waitsFor(job.id()) : null)
        .put("error", progress.error())
        .put("createdAt", time(job.createdAt()))
        .put("endedAt", time(progress.endedAt()));
  }

  private static String time(OffsetDateTime time) {
    return time == null ? null : Times.text(time.toInstant());
  }
}
