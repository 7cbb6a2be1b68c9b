package dev.queencell.broker.features.targets;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.api.queues.QueueRemovals;
import dev.queencell.broker.api.queues.QueueRoutes;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.engine.TargetCommands.View;
import dev.queencell.broker.engine.rule.TargetRules;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.writer.calls.TargetCalls;
import dev.queencell.platform.HttpProblem;
import java.net.URI;
import java.time.Instant;
import java.util.Optional;

/**
 * The HTTP routes by which a tenant sets, reads and removes the targets of its queues.
 *
 * <p>A queue's name may have slashes, so {@code ads/target} also is the path of a queue of that
 * name, its <em>namesake</em>. While {@code ads} has no target, a GET or DELETE means the namesake.
 */
public record TargetRoutes(
    Engine engine, TargetCalls targets, QueueRoutes descriptions, QueueRemovals removals)
    implements Feature {
  private static final String SUFFIX = "/target";
  private static final String PATH = "/api/v1/resources/queues/{queue}" + SUFFIX;
  private static final String OFF =
      "this cell calls no targets, so the messages wait;"
          + " its operator can switch them on with up --targets";

  @Override
  public void register(ApiRoutes routes) {
    routes.put(PATH, this::put);
    routes.get(PATH, this::get);
    routes.delete(PATH, this::delete);
    routes.get("/api/v1/resources/targets", this::list);
  }

  private Document list(ApiRequest request) {
    boolean areOff = areOff(request);
    return new Document()
        .rows("targets", targets.targets(request.tenant()), view -> document(view, areOff));
  }

  private Document put(ApiRequest request) {
    var queue = Names.checked(request.queueName(), "queue");
    var change = TargetBody.parse(queue, request.fields());
    var result = targets.putTarget(request.tenant(), change, request.exchange.caps());
    return document(result.view(), false).put("changed", result.changed());
  }

  private Object get(ApiRequest request) {
    return targets
        .target(request.tenant(), request.queueName())
        .<Object>map(view -> document(view, areOff(request)))
        .or(() -> namesake(request).map(queue -> descriptions.detail(request, queue)))
        .orElseThrow(() -> new HttpProblem(404, "the queue has no target", "target_not_found"));
  }

  private Document delete(ApiRequest request) {
    var queue = request.queueName();
    boolean deleted = targets.deleteTarget(request.tenant(), queue);
    var namesake = deleted ? null : namesake(request).map(QueueView::name).orElse(null);
    if (namesake == null) {
      return Document.of("queue", queue).put("deleted", deleted);
    }
    if (engine.queue(request.tenant(), queue, null).isEmpty()) {
      return removals.delete(request.tenant(), namesake);
    }
    // The request may be the retry of one that has removed the target.
    throw new HttpProblem(
        409,
        "'%s' has no target; write %%2Ftarget to delete '%s'".formatted(queue, namesake),
        "ambiguous_path");
  }

  private Optional<QueueView> namesake(ApiRequest request) {
    return Optional.of(request.path("queue") + SUFFIX)
        .filter(name -> Names.textProblemOf(name) == null)
        .flatMap(name -> engine.queue(request.tenant(), name, null));
  }

  private static boolean areOff(ApiRequest request) {
    return request.ctx.header(InternalHeader.TARGETS_OFF.field) != null;
  }

  private static Document document(View view, boolean areOff) {
    var settings = view.target().settings();
    var health = view.target().health();
    return Document.of("queue", view.queue())
        .put("url", settings.url())
        .put("hasQuery", settings.hasQuery())
        .put("host", URI.create(settings.url()).getHost())
        .put("secretCount", settings.secretCount())
        .put("headerNames", settings.headerNames())
        .put("timeoutSeconds", settings.timeoutSeconds())
        .put("concurrency", settings.concurrency())
        .put("consented", view.target().consented())
        .put("state", TargetRules.state(health).word())
        .put("since", view.since())
        .put("stoppedBecause", health.stoppedBecause())
        .put("lastError", lastError(view, areOff))
        .put("nextAttemptAt", view.nextAttemptAt());
  }

  /**
   * That targets are off is not stored. A stopped target keeps the error that explains its stop.
   */
  private static Document lastError(View view, boolean areOff) {
    var health = view.target().health();
    if (areOff && health.stoppedBecause() == null) {
      return Document.of("at", Instant.now()).put("kind", "off").put("message", OFF);
    }
    var error = health.lastError();
    return error == null
        ? null
        : Document.of("at", view.lastErrorAt())
            .put("kind", error.kind())
            .put("message", error.message());
  }
}
