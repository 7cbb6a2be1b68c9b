package dev.queencell.broker.features.browse;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.QueueInPath;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.writer.WriterCalls;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/**
 * The HTTP route {@code GET /api/v1/jobs/{queue}/{transactionId}}, which tells a sender the state
 * of one job. It shows no payload, so a key that may only produce can ask too.
 */
public record JobRoutes(Engine engine, WriterCalls calls) implements Feature {
  private static final Instant LAST_INSTANT = Instant.parse("9999-12-31T23:59:59Z");

  @Override
  public void register(ApiRoutes routes) {
    routes.get("/api/v1/jobs/{queue}/{transactionId}", this::state);
  }

  private Document state(ApiRequest request) {
    var access = request.access();
    var query = request.query();
    var queue = QueueInPath.toUse(request.ctx, engine, access);
    var partition =
        Objects.requireNonNullElse(query.storable("partition"), PushItem.DEFAULT_PARTITION);
    var group = query.storable("consumerGroup");
    var sentAt = sentAt(query.text("sentAt"));
    access.grants().requirePartition(queue, partition);

    var result =
        new JobLookup(calls, new PostgresJobRows(calls))
            .find(access.tenant(), queue, partition, request.transactionId(), sentAt);
    BrowseRoutes.meter(request, result.searchedBytes());
    if (result.job() == null) {
      return unknown(result.complete());
    }
    var entry = result.job().states().of(group);
    boolean showsGroup =
        entry.group() != null
            && request.ctx.header(InternalHeader.PRODUCE_ONLY.field) == null
            && access.grants().mayConsume(queue, partition, entry.group());
    return known(result.job(), entry, showsGroup, !access.grants().isLimited());
  }

  /** A time outside the years 1970 to 9999 is treated as the nearer of those ends. */
  private static Instant sentAt(String text) {
    if (text == null) {
      return null;
    }
    var time = Times.checked(text, "bad query: sentAt");
    return time.isBefore(Instant.EPOCH)
        ? Instant.EPOCH
        : time.isAfter(LAST_INSTANT) ? LAST_INSTANT : time;
  }

  private Document known(
      JobLookup.Job job, JobStates.Entry entry, boolean showsGroup, boolean showsError) {
    var timeline = calls.timeline();
    long createdMicros = job.stored().createdAtMicros();
    var letter = Optional.ofNullable(showsGroup ? entry.letter() : null);
    return entry
        .document(timeline)
        .put("createdAt", createdMicros == 0 ? null : timeline.instant(createdMicros))
        .put("consumerGroup", showsGroup ? entry.group() : null)
        .put("partitionId", job.partition().uuid())
        .put("offset", job.stored().offset())
        .put("error", letter.filter(_ -> showsError).map(JobRows.Letter::error).orElse(null))
        .put("deadLetterId", letter.map(JobRows.Letter::id).orElse(null))
        .put("complete", true);
  }

  private static Document unknown(boolean complete) {
    return Document.of("state", "unknown")
        .put("attempts", null)
        .put("nextAttemptAt", null)
        .put("createdAt", null)
        .put("consumerGroup", null)
        .put("partitionId", null)
        .put("offset", null)
        .put("error", null)
        .put("deadLetterId", null)
        .put("complete", complete);
  }
}
