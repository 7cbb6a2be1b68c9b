package dev.queencell.broker.features.streams;

import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Uuids;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.StreamClaim;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import dev.queencell.platform.HttpProblem;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * A stream processor's request for leases on partitions without new messages. Under such a lease it
 * closes a partition's windows with a {@link Cycle}, which also releases the lease.
 */
final class Claim implements TransactionParticipant {
  private static final int PARTITIONS_MAX = 1_000;
  private static final int DEFAULT_SECONDS = 30;
  private static final int SECONDS_MAX = 600;

  private final EntryKey queryKey;
  private final String group;
  private final int seconds;

  /** The response repeats these, since a client knows a partition only by the text of its id. */
  private final List<String> sentIds;

  private final List<PartitionId> ids = new ArrayList<>();

  private HttpProblem refusal;
  private StreamQuery query;
  private UUID leaseId;
  private long nowMs;
  private List<StreamClaim.Outcome> outcomes;

  Claim(UUID tenant, Fields fields) {
    queryKey = StreamQuery.keyOf(tenant, StateAddress.uuid(fields, "query_id"));
    group = CycleBody.group(fields);
    seconds = (int) fields.countOr(DEFAULT_SECONDS, "lease_seconds", 1, SECONDS_MAX);
    sentIds = fields.texts("partition_ids", PARTITIONS_MAX, Limits.NAME_BYTES_MAX);
    if (sentIds.isEmpty()) {
      throw fields.wrong("partition_ids", "must have 1 to %d ids".formatted(PARTITIONS_MAX));
    }
    for (var sent : sentIds) {
      var id = Uuids.parse(sent);
      if (id == null) {
        throw fields.wrong("partition_ids[%d]".formatted(ids.size()), "must be a UUID");
      }
      ids.add(PartitionId.of(id));
    }
  }

  @Override
  public List<EntryKey> keys() {
    return List.of(queryKey);
  }

  @Override
  public void partitions(BiConsumer<String, String> named, Consumer<PartitionId> numbered) {
    ids.forEach(numbered);
  }

  @Override
  public boolean decide(ParticipantContext context) {
    query = StreamQuery.ofOpen(context.entry(queryKey));
    if (query == null) {
      refusal = StreamQuery.notFound();
    } else {
      var misuse = context.claimRefusal(query.sourceQueue(), group);
      refusal = misuse == null ? null : HttpProblem.badRequest(misuse);
    }
    return refusal == null;
  }

  @Override
  public void apply(ParticipantContext context) {
    leaseId = context.mintId();
    // As a message's createdAt, so that no later message belongs to a window that has ended by now.
    nowMs = context.timeline().wallMicros(context.nowMicros()) / 1_000;
    outcomes = context.claim(new StreamClaim(query.sourceQueue(), group, leaseId, seconds, ids));
  }

  /** The response, after the claim was decided. */
  Document document() {
    if (refusal != null) {
      throw refusal;
    }
    return Document.success()
        .put("lease_id", leaseId)
        .put("lease_seconds", seconds)
        .put("now_ms", nowMs)
        .put("partitions", IntStream.range(0, ids.size()).mapToObj(this::row).toList());
  }

  private Document row(int index) {
    var status = outcomes.get(index).status();
    var expiresAt = Instant.ofEpochMilli(nowMs).plusSeconds(seconds);
    return Document.of("partition_id", sentIds.get(index))
        .put("partition", outcomes.get(index).partition())
        .put("status", status.name().toLowerCase(Locale.ROOT))
        .put("lease_expires_at", status == StreamClaim.Status.CLAIMED ? expiresAt : null);
  }
}
