package dev.queencell.broker.queues;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.TenantTotals;
import dev.queencell.broker.http.ApiRequest;
import dev.queencell.broker.http.ApiRoutes;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.Page;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.Window;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * {@code /api/v1/resources/queues} and {@code /api/v1/status/queues}: lists queues, and shows their
 * backlogs.
 *
 * @param stateBytes the stored bytes of a tenant's keys, timers and streams
 */
public record QueueRoutes(
    Engine engine, ToLongFunction<UUID> stateBytes, Function<UUID, TenantTotals> sums) {
  private static final String ONE = "/api/v1/resources/queues/{queue}";
  private static final String STATUS = "/api/v1/status/queues";
  private static final int LIMIT_DEFAULT = 100;

  public void register(ApiRoutes routes) {
    routes.get("/api/v1/resources/queues", request -> list(request.tenant()));
    routes.get(ONE, request -> new QueueDocuments(request.queue(null)).detail());
    routes.get(ONE + "/depth", this::depth);
    routes.get(STATUS, request -> statuses(request.tenant(), request.query()));
    routes.get(STATUS + "/{queue}", request -> new QueueDocuments(request.queue(null)).status());
  }

  private Document list(UUID tenant) {
    var queues = engine.queues(tenant);
    var sum = sums.apply(tenant);
    return new Document()
        .rows("queues", queues, queue -> new QueueDocuments(queue).listRow())
        .put("stateBytes", stateBytes.applyAsLong(tenant))
        .put("deadLetterBytes", sum.deadLetterBytes())
        .put("traceBytes", sum.traceBytes())
        .put("groups", sum.groups());
  }

  private Document statuses(UUID tenant, Query query) {
    var page = Page.of(query, LIMIT_DEFAULT);
    // The time window is validated but not applied: queues are listed as they are now.
    Window.of(query);
    var scope = query.scope(tenant);
    var found =
        engine.queues(tenant).stream()
            .filter(queue -> scope.holds(tenant, queue.name(), queue.namespace(), queue.task()))
            .toList();
    var shown = found.stream().skip(page.offset()).limit(page.limit()).toList();
    var pagination = Document.of("limit", page.limit()).put("offset", page.offset());
    return new Document()
        .rows("queues", shown, queue -> new QueueDocuments(queue).statusRow())
        .put("pagination", pagination.put("total", found.size()));
  }

  private Document depth(ApiRequest request) {
    var group = request.query().storable("group");
    return new QueueDocuments(request.queue(group)).depth(group);
  }
}
