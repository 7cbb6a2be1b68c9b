package dev.queencell.broker.api.deadletters;

import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.api.http.Uuids;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.storage.ReplayJob;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import tools.jackson.databind.node.ObjectNode;

/**
 * The HTTP routes under {@code /api/v1/dlq/replay}, which start, show and stop the background jobs
 * that push many dead letters back into a queue.
 */
public record ReplayRoutes(ReplayRunner runner) {
  private static final String ALL = "/api/v1/dlq/replay";
  private static final String ONE = ALL + "/{job}";
  private static final int PER_SECOND_DEFAULT = 100;
  private static final int PER_SECOND_MAX = 10_000;
  private static final Instant BEFORE_MAX = Instant.parse("9999-12-31T23:59:59Z");

  public void register(ApiRoutes routes) {
    routes.post(
        ALL, request -> start(request.tenant(), request.utf8Json(), request.exchange.caps()));
    routes.get(ALL, this::list);
    routes.get(ONE, request -> one(request, runner.jobs::find));
    routes.delete(ONE, request -> one(request, this::stop));
  }

  private Optional<ReplayJob> stop(UUID tenant, UUID id) {
    return runner.jobs.end(tenant, id, ReplayJob.State.STOPPED, null);
  }

  private Document start(UUID tenant, ObjectNode request, QueueCaps caps) {
    var order = order(request);
    int limit = number(request, "limit", Integer.MAX_VALUE, Integer.MAX_VALUE);
    boolean allGroups = ApiRequest.flag(request, "allGroups");
    try {
      return document(runner.jobs.start(tenant, order, limit, allGroups, caps)).withStatus(202);
    } finally {
      // A start whose commit is in doubt may have succeeded too.
      runner.wake();
    }
  }

  private static ReplayJob.Order order(ObjectNode request) {
    var queue = ApiRequest.text(request, "queue");
    if (queue == null || queue.isEmpty()) {
      throw BodyScan.bad("queue is missing");
    }
    var group = ApiRequest.text(request, "consumerGroup");
    if ("".equals(group)) {
      throw BodyScan.bad("consumerGroup is empty; name a group or leave it out");
    }
    var toQueue = ApiRequest.text(request, "toQueue");
    return new ReplayJob.Order(
        Names.text(queue, "queue"),
        group == null ? null : Names.text(group, "consumerGroup"),
        DeadLetters.checkedSignature(ApiRequest.text(request, "signature")),
        DeadLetters.checkedSearch(ApiRequest.text(request, "errorContains")),
        before(ApiRequest.text(request, "before")),
        toQueue == null ? null : Names.checked(toQueue.strip(), "toQueue"),
        number(request, "perSecond", PER_SECOND_DEFAULT, PER_SECOND_MAX));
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

  private Document list(ApiRequest request) {
    var jobs = runner.jobs.list(request.tenant(), request.query().storable("queue"));
    return new Document().rows("jobs", jobs, this::document);
  }

  private Document one(ApiRequest request, BiFunction<UUID, UUID, Optional<ReplayJob>> action) {
    var tenant = request.tenant();
    return Optional.ofNullable(Uuids.parse(request.path("job")))
        .flatMap(id -> action.apply(tenant, id))
        .map(this::document)
        .orElseThrow(() -> Refusals.notFound("Replay job"));
  }

  private Document document(ReplayJob job) {
    var order = job.order();
    var progress = job.progress();
    return Document.of("job", job.id())
        .put("state", progress.state().word())
        .put("queue", order.queue())
        .put("consumerGroup", order.group())
        .put("signature", order.signature())
        .put("errorContains", order.errorContains())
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
