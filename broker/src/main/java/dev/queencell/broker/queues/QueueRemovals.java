package dev.queencell.broker.queues;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.http.ApiRequest;
import dev.queencell.broker.http.ApiRoutes;
import dev.queencell.broker.http.Document;
import dev.queencell.broker.http.Names;
import dev.queencell.broker.http.Refusals;
import dev.queencell.broker.json.BodyScan;
import dev.queencell.broker.timers.Schedules;
import dev.queencell.broker.writer.calls.QueueCalls;
import dev.queencell.platform.HttpProblem;
import java.util.UUID;

/**
 * The HTTP routes that delete and purge queues. {@code POST /api/v1/purge} has the queue's name in
 * the body, where it is unambiguous. A name in a path can have two meanings, because clients leave
 * slashes unencoded:
 *
 * <ul>
 *   <li>{@code chat/messages} is a queue, or the purge of {@code chat};
 *   <li>{@code App/Jobs} is a queue, or {@code App\Jobs} as a browser's URL spells it.
 * </ul>
 *
 * <p>The second meaning is never assumed if a queue with the literal name exists, or is among the
 * {@link DeletedNames}. So a retried deletion destroys no other queue's messages.
 */
public record QueueRemovals(
    Engine engine, QueueCalls purges, DeletedNames deletedNames, Schedules schedules) {
  private static final String ONE = "/api/v1/resources/queues/{queue}";
  private static final String PURGE_SUFFIX = "/messages";

  public void register(ApiRoutes routes) {
    routes.post("/api/v1/purge", this::purgeByBody);
    routes.delete(ONE, request -> delete(request.tenant(), resolveQueue(request)));
    // Older versions accepted the empty name.
    routes.delete("/api/v1/resources/queues/", request -> delete(request.tenant(), ""));
    routes.delete(ONE + PURGE_SUFFIX, this::purgeByPath);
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

  private Document purgeByBody(ApiRequest request) {
    var tenant = request.tenant();
    var body = request.utf8Json();
    var queue = ApiRequest.text(body, "queue");
    if (queue == null) {
      throw BodyScan.bad("queue is missing");
    }
    return purge(tenant, queue, ApiRequest.text(body, "partition"));
  }

  private Document purgeByPath(ApiRequest request) {
    var tenant = request.tenant();
    var queue = resolveQueue(request);
    var query = request.query();
    // An empty name, as from an unset variable, must not mean all partitions.
    var partition = query.textOrEmpty("partition");
    if (query.flag("purge")) {
      return purge(tenant, queue, partition);
    }
    if (query.textOrEmpty("purge") != null) {
      throw HttpProblem.badRequest("bad query: purge takes only true, and nothing was done");
    }
    var namesake = request.path("queue") + PURGE_SUFFIX;
    if (!existsOrExisted(tenant, namesake)) {
      return purge(tenant, queue, partition);
    }
    if (partition == null && !exists(tenant, queue)) {
      return delete(tenant, namesake);
    }
    throw new HttpProblem(
        409,
        "POST /api/v1/purge or ?purge=true purges '%s'; write %%2Fmessages to delete '%s'"
            .formatted(queue, namesake),
        "ambiguous_path");
  }

  private Document purge(UUID tenant, String queue, String partition) {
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
    return name.endsWith(PURGE_SUFFIX)
        || (name.contains("/") && exists(tenant, name.replace('/', '\\')));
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
