package dev.queencell.broker.queues;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.http.ApiRequest;
import dev.queencell.broker.http.ApiRoutes;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.Names;
import dev.queencell.broker.http.Page;
import dev.queencell.broker.http.Query;
import dev.queencell.broker.http.Refusals;
import dev.queencell.broker.http.Scope;
import dev.queencell.broker.http.Window;
import dev.queencell.broker.writer.QueuePurge;
import dev.queencell.broker.writer.TenantSums;
import dev.queencell.http.HttpProblem;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * {@code /api/v1/resources/queues} and {@code /api/v1/status/queues}: what there is, how much waits
 * in it, and its deletion.
 *
 * @param stateBytes the stored bytes of a tenant's keys, timers and streams
 */
public record QueueRoutes(
    Engine engine,
    QueuePurge purges,
    ToLongFunction<UUID> stateBytes,
    Function<UUID, TenantSums.Sum> sums) {
  private static final String ONE = "/api/v1/resources/queues/{queue}";
  private static final String STATUS = "/api/v1/status/queues";
  private static final int LIMIT_DEFAULT = 100;

  public void register(ApiRoutes routes) {
    routes.get("/api/v1/resources/queues", request -> list(request.tenant()));
    routes.get(ONE, request -> new QueueDocuments(request.queue(null)).detail());
    routes.delete(ONE, request -> delete(request.tenant(), request.queueName()));
    // Older versions let the empty name in.
    routes.delete("/api/v1/resources/queues/", request -> delete(request.tenant(), ""));
    routes.get(ONE + "/depth", this::depth);
    routes.delete(ONE + "/messages", this::purge);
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
    // The contract names a window; queues are listed as they are now, whatever it is.
    Window.of(query);
    var scope = Scope.of(tenant, query);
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

  private Document delete(UUID tenant, String queue) {
    // A name that can't exist is missing like any other.
    boolean existed = Names.textProblemOf(queue) == null && engine.deleteQueue(tenant, queue);
    var answer = Document.of("deleted", existed).put("queue", queue).put("existed", existed);
    return existed ? answer : answer.put("message", "Queue not found, nothing was deleted");
  }

  private Document purge(ApiRequest request) {
    var tenant = request.tenant();
    var queue = request.queueName();
    // An empty name, as from an unset variable, must not mean all partitions.
    var partition = request.query().textOrEmpty("partition");
    // Clients leave slashes unencoded, so the same path deletes a queue of this name.
    var namesake = queue + "/messages";
    if (partition == null
        && !request.query().flag("purge")
        && engine.queue(tenant, namesake, null).isPresent()) {
      if (engine.queue(tenant, queue, null).isPresent()) {
        throw new HttpProblem(
            409,
            "add ?purge=true to purge '%s', or write %%2Fmessages to delete '%s'"
                .formatted(queue, namesake),
            "ambiguous_path");
      }
      return delete(tenant, namesake);
    }
    long deleted =
        purges
            .purge(tenant, queue, partition)
            .orElseThrow(() -> Refusals.notFound(partition == null ? "Queue" : "Partition"));
    return Document.of("deleted", deleted).put("queue", queue).put("partition", partition);
  }
}
