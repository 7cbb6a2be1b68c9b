package dev.queencell.broker.api.groups;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.api.http.StoredPage;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.engine.GroupCommands;
import dev.queencell.broker.engine.PartitionFilter;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.platform.HttpProblem;
import java.util.List;
import java.util.Locale;
import tools.jackson.databind.node.ObjectNode;

/**
 * The HTTP routes under {@code /api/v1/consumer-groups}, which list consumer groups with their lag,
 * move their cursors (seek), and delete them.
 */
public record GroupRoutes(Groups groups, GroupCalls commands, Maintenance maintenance) {
  private static final String ALL = "/api/v1/consumer-groups";
  private static final String ONE = ALL + "/{group}";
  private static final String ON_QUEUE = ONE + "/queues/{queue}";
  private static final int MIN_LAG_SECONDS = 3600;

  public void register(ApiRoutes routes) {
    routes.get(ALL, this::list);
    // Must precede the next route, which would read "lagging" as a group's name.
    routes.get(ALL + "/lagging", this::lagging);
    routes.get(ONE, this::detail);
    routes.delete(ONE, request -> delete(request, null));
    routes.post(ONE + "/subscription", this::resubscribe);
    routes.post(ON_QUEUE + "/seek", request -> seek(request, null));
    routes.post(
        ON_QUEUE + "/partitions/{partition}/seek",
        request -> seek(request, request.path("partition")));
    routes.delete(ON_QUEUE, request -> delete(request, request.queueName()));
  }

  private StoredPage list(ApiRequest request) {
    var found = groups.listBacklogs(request.tenant(), null);
    return StoredPage.array(found.map(group -> group.document(maintenance.popPaused())));
  }

  private List<Document> lagging(ApiRequest request) {
    var tenant = request.tenant();
    int seconds = request.query().integer("minLagSeconds", MIN_LAG_SECONDS);
    return groups.lagging(tenant, seconds).stream().map(CursorView::laggingRow).toList();
  }

  private StoredPage detail(ApiRequest request) {
    var filter = request.query().partitionFilter();
    var name = request.path("group");
    var found =
        filter.equals(PartitionFilter.ALL)
            ? groups.list(request.tenant(), name)
            : groups.listBacklogs(request.tenant(), name);
    return StoredPage.object(
        found
            .filter(group -> group.cursorCount() > 0)
            .map(group ->
                Document.of(
                    group.queue, group.detail(groups.cursors(request.tenant(), group, filter)))));
  }

  private Document resubscribe(ApiRequest request) {
    var tenant = request.tenant();
    var group = request.path("group");
    var body = request.utf8Json();
    var time = body.path("subscriptionTimestamp").stringValue("");
    if (time.isEmpty()) {
      throw HttpProblem.badRequest("subscriptionTimestamp is required");
    }
    int queues = commands.resubscribe(tenant, group, Times.checked(time, "subscriptionTimestamp"));
    return Document.success()
        .put("consumerGroup", group)
        .put("newTimestamp", time)
        .put("rowsUpdated", queues);
  }

  /** Seeks on the whole queue, or on one partition, where a body without a target means the end. */
  private Document seek(ApiRequest request, String partition) {
    var tenant = request.tenant();
    // A seek creates the group, so the name must be valid.
    var group = Names.checked(request.path("group"), "group");
    var queue = request.queueName();
    var time = seekTime(request.utf8Json(), partition != null);
    var from = time == null ? null : Times.checked(time, "timestamp");
    int groupsMax = PlanHeaders.limit(request.ctx::header, PlanHeaders.GROUPS_MAX);
    var cursor = new GroupCommands.CursorKey(tenant, group, queue, partition);
    int moved = commands.seek(cursor, from, groupsMax);

    var names = Document.of("consumerGroup", group).put("queueName", queue);
    var target = Document.of("seekToEnd", from == null).put("targetTimestamp", time);
    if (partition != null) {
      names.put("partitionName", partition);
      return moved == 0
          ? Document.failure(404).put("error", "Partition not found")
          : Document.success().putAll(names).putAll(target).put("updated", true);
    }
    var response =
        moved == 0
            ? Document.failure(404)
                .put("error", "Queue not found or has no partitions")
                .putAll(names)
            : Document.success().putAll(names).putAll(target);
    return response.put("partitionsUpdated", moved);
  }

  /**
   * The time that a seek names; null for the end. A seek to the end skips every message, so nothing
   * that was meant as another target counts as the end.
   *
   * @param endByDefault whether a body without a target means the end
   */
  private static String seekTime(ObjectNode body, boolean endByDefault) {
    boolean toEnd = ApiRequest.flag(body, "toEnd");
    var time = ApiRequest.text(body, "timestamp");
    if (time != null && !time.isEmpty()) {
      if (toEnd) {
        throw BodyScan.bad("give toEnd=true or a timestamp, not both");
      }
      return time;
    }
    if (toEnd || (endByDefault && time == null && !body.hasNonNull("toEnd"))) {
      return null;
    }
    throw HttpProblem.badRequest("Must specify toEnd=true or a timestamp");
  }

  private Document delete(ApiRequest request, String queue) {
    var tenant = request.tenant();
    var group = request.path("group");
    boolean metadata = deletesMetadata(request.query().narrowing("deleteMetadata"));
    int cursors = commands.delete(tenant, group, queue, metadata);
    var response = Document.success().put("consumerGroup", group);
    if (queue != null) {
      response.put("queueName", queue);
    }
    return response.put("deletedPartitions", cursors).put("metadataDeleted", metadata);
  }

  private static boolean deletesMetadata(String value) {
    return switch (value == null ? "true" : value.toLowerCase(Locale.ROOT)) {
      case "true", "1", "yes" -> true;
      case "false", "0", "no" -> false;
      default ->
          throw HttpProblem.badRequest(
              "bad query: deleteMetadata is '%s'; it takes true or false".formatted(value));
    };
  }
}
