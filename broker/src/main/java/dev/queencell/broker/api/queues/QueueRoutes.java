package dev.queencell.broker.api.queues;

import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Page;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.http.StoredPage;
import dev.queencell.broker.api.http.TimeRange;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.engine.QueueView.PartitionView;
import dev.queencell.broker.engine.TenantTotals;
import dev.queencell.broker.writer.calls.QueueCalls;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The HTTP routes under {@code /api/v1/resources/queues} and {@code /api/v1/status/queues}, which
 * list queues and show their backlogs.
 *
 * @param stateBytes the stored bytes of a tenant's keys, timers and streams
 */
public record QueueRoutes(
    Engine engine,
    QueueCalls commands,
    ToLongFunction<UUID> stateBytes,
    Function<UUID, TenantTotals> sums) {
  private static final String ONE = "/api/v1/resources/queues/{queue}";
  private static final String STATUS = "/api/v1/status/queues";
  private static final int LIMIT_DEFAULT = 100;

  public void register(ApiRoutes routes) {
    routes.get("/api/v1/resources/queues", request -> list(request.tenant()));
    routes.get(ONE, request -> detail(request, request.queue(null)));
    routes.get(ONE + "/depth", this::depth);
    routes.get(STATUS, request -> statuses(request.tenant(), request.query()));
    routes.get(
        STATUS + "/{queue}",
        request -> withPartitions(request, request.queue(null), null, QueueDocuments::status));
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
    TimeRange.of(query);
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

  /** The description of a queue, with the partitions that a request chooses. */
  public Object detail(ApiRequest request, QueueView queue) {
    return withPartitions(request, queue, null, QueueDocuments::detail);
  }

  private Object depth(ApiRequest request) {
    var group = request.query().storable("group");
    return withPartitions(
        request,
        request.queue(group),
        group,
        (queue, partitions) -> queue.depth(group, partitions));
  }

  /** A document that lists partitions. With paged-out partitions it is streamed in chunks. */
  private Object withPartitions(
      ApiRequest request,
      QueueView queue,
      String group,
      BiFunction<QueueDocuments, Stream<PartitionView>, Document> describe) {
    var filter = request.query().partitionFilter();

    var documents = new QueueDocuments(queue);
    return filter.equals(PartitionFilter.ALL) && queue.partitions().size() >= queue.partitionCount()
        ? describe.apply(documents, queue.partitions().stream())
        : StoredPage.object(
            Stream.of(
                describe
                    .apply(
                        documents,
                        commands.partitions(request.tenant(), queue.name(), group, filter))
                    .putUnlessNull(
                        "partitionCount",
                        filter.equals(PartitionFilter.ALL) ? null : queue.partitionCount())));
  }
}
