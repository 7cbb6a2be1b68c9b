package dev.queencell.broker.targets;

import dev.queencell.broker.engine.TargetCommands.View;
import dev.queencell.broker.http.ApiRequest;
import dev.queencell.broker.http.ApiRoutes;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.Names;
import dev.queencell.broker.rule.TargetRules;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.platform.HttpProblem;
import java.net.URI;

/** The HTTP routes by which a tenant sets, reads and removes the targets of its queues. */
public record TargetRoutes(QueueCalls queues) {
  private static final String PATH = "/api/v1/resources/queues/{queue}/target";

  public void register(ApiRoutes routes) {
    routes.put(PATH, this::put);
    routes.get(PATH, this::get);
    routes.delete(PATH, this::delete);
    routes.get(
        "/api/v1/resources/targets",
        request ->
            new Document()
                .rows("targets", queues.targets(request.tenant()), TargetRoutes::document));
  }

  private Document put(ApiRequest request) {
    var queue = Names.checked(request.queueName(), "queue");
    var change = TargetBody.parse(queue, request.fields());
    var result = queues.putTarget(request.tenant(), change, request.exchange.caps());
    return document(result.view()).put("changed", result.changed());
  }

  private Document get(ApiRequest request) {
    return queues
        .target(request.tenant(), request.queueName())
        .map(TargetRoutes::document)
        .orElseThrow(() -> new HttpProblem(404, "the queue has no target", "target_not_found"));
  }

  private Document delete(ApiRequest request) {
    var queue = request.queueName();
    return Document.of("queue", queue).put("deleted", queues.deleteTarget(request.tenant(), queue));
  }

  private static Document document(View view) {
    var settings = view.target().settings();
    var health = view.target().health();
    var error = health.lastError();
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
        .put(
            "lastError",
            error == null
                ? null
                : Document.of("at", view.lastErrorAt())
                    .put("kind", error.kind())
                    .put("message", error.message()))
        .put("nextAttemptAt", view.nextAttemptAt());
  }
}
