package dev.queencell.broker.api.groups;

import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Uuids;
import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupCommands.Outcome;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.platform.HttpProblem;

/**
 * The management routes that unblock a consumer group that is stuck on one message: they turn the
 * message into a dead letter, or end its lease.
 */
public record InterventionRoutes(GroupCalls groups) {
  private static final String CURSOR =
      "/api/v1/consumer-groups/{group}/queues/{queue}/partitions/{partition}";
  private static final String CAUSE = "Sent to the dead letters by hand";

  public void register(ApiRoutes routes) {
    routes.post(CURSOR + "/dead-letter", this::deadLetter);
    routes.post(CURSOR + "/end-lease", this::endLease);
  }

  private Document deadLetter(ApiRequest request) {
    var cursor = cursor(request);
    var offset = request.json().path("offset");
    if (!offset.isIntegralNumber() || !offset.canConvertToLong() || offset.longValue() < 0) {
      throw HttpProblem.badRequest(
          "bad body: offset must be the offset of the first message that the group has not"
              + " completed");
    }
    var outcome = groups.deadLetter(cursor, offset.longValue(), CAUSE);
    return response(cursor, outcome).put("offset", offset.longValue());
  }

  private Document endLease(ApiRequest request) {
    var cursor = cursor(request);
    var text = ApiRequest.text(request.json(), "leaseId");
    var leaseId = text == null ? null : Uuids.parse(text);
    if (text != null && leaseId == null) {
      throw HttpProblem.badRequest(
          "bad body: leaseId must be a UUID, the workerId of the partition");
    }
    return response(cursor, groups.endLease(cursor, leaseId));
  }

  private static CursorKey cursor(ApiRequest request) {
    return new CursorKey(
        request.tenant(), request.path("group"), request.queueName(), request.path("partition"));
  }

  private static Document response(CursorKey cursor, Outcome outcome) {
    return switch (outcome) {
      case DONE ->
          Document.success()
              .put("consumerGroup", cursor.group())
              .put("queueName", cursor.queue())
              .put("partitionName", cursor.partition());
      case NO_CURSOR ->
          throw new HttpProblem(404, "the group does not read such a partition", "not_found");
      case NOT_FIRST ->
          throw new HttpProblem(
              409,
              "this is not the first message that the group has yet to complete; nothing was changed",
              "not_first");
      case NOT_LEASED ->
          throw new HttpProblem(
              409, "the lease has ended already; nothing was changed", "not_leased");
      case OVER_QUOTA ->
          throw new HttpProblem(
              403,
              "the cluster stores far more than max_retained_bytes allows; delete dead letters"
                  + " or messages",
              "storage_quota_exceeded");
    };
  }
}
