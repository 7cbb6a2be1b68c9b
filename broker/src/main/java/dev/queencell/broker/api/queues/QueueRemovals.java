package dev.queencell.broker.api.queues;

import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.writer.calls.QueueCalls;
import java.util.UUID;

/**
 * The HTTP routes that delete and purge queues. Clients leave slashes in a path unencoded, so
 * {@code App/Jobs} is a queue, or {@code App\Jobs} as a browser's URL spells it. The second meaning
 * is never assumed if a queue with the literal name exists, or is among the {@link DeletedNames}.
 * So a retried deletion destroys no other queue's messages.
 */
public record QueueRemovals(
    Engine engine, QueueCalls purges, DeletedNames deletedNames, QueueSchedules schedules) {
  private static final String ONE = "/api/v1/resources/queues/{queue}";

  public void register(ApiRoutes routes) {
    routes.post("/api/v1/purge", this::purge);
    routes.delete(ONE, request -> delete(request.tenant(), resolveQueue(request)));
    // Older versions accepted the empty name.
    routes.delete("/api/v1/resources/queues/", request -> delete(request.tenant(), ""));
  }

  /** Deletes a queue with its schedules. */
  public Document delete(UUID tenant, String queue) {
    if (exists(tenant, queue)) {
      if (hasSecondReading(tenant, queue)) {
        deletedNames.remember(tenant, queue);
      }
      schedules.cancelAll(tenant, queue);
    }
    // A name that can't exist is missing like any other.
    boolean existed = Names.textProblemOf(queue) == null && engine.deleteQueue(tenant, queue);
    var response = Document.of("deleted", existed).put("queue", queue).put("existed", existed);
    return existed ? response : response.put("message", "Queue not found, nothing was deleted");
  }

  private Document purge(ApiRequest request) {
    var tenant = request.tenant();
    var body = request.utf8Json();
    var queue = ApiRequest.requiredText(body, "queue");
    var partition = ApiRequest.text(body, "partition");
    long deleted =
        purges
            .purge(tenant, queue, partition)
            .orElseThrow(() -> Refusals.notFound(partition == null ? "Queue" : "Partition"));
    return Document.of("deleted", deleted).put("queue", queue).put("partition", partition);
  }

  /** The queue that the path means: the name as it is written, or the one with backslashes. */
  private String resolveQueue(ApiRequest request) {
    var written = request.path("queue");
    var found = request.queueName();
    return found.equals(written) || existsOrExisted(request.tenant(), written) ? written : found;
  }

  private boolean hasSecondReading(UUID tenant, String name) {
    return name.contains("/") && exists(tenant, name.replace('/', '\\'));
  }

  /**
   * Checks the queue first: a name is stored before its queue is deleted, so one of the two checks
   * finds it.
   */
  private boolean existsOrExisted(UUID tenant, String name) {
    return exists(tenant, name)
        || (Names.textProblemOf(name) == null && deletedNames.mayHold(tenant, name));
  }

  private boolean exists(UUID tenant, String name) {
    return Names.textProblemOf(name) == null && engine.queue(tenant, name, null).isPresent();
  }
}
