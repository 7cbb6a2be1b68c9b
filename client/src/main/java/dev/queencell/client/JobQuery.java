package dev.queencell.client;

import dev.queencell.client.internal.http.Requests;
import java.time.Instant;
import java.util.Objects;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Names the job whose {@link JobState} is wanted. Immutable. */
public final class JobQuery {
  final String queue;
  final String transactionId;
  final @Nullable String partition;
  private final @Nullable String group;
  private final @Nullable Instant sentAt;

  private JobQuery(
      String queue,
      String transactionId,
      @Nullable String partition,
      @Nullable String group,
      @Nullable Instant sentAt) {
    this.queue = Objects.requireNonNull(queue, "queue");
    this.transactionId = Objects.requireNonNull(transactionId, "transactionId");
    this.partition = partition;
    this.group = group;
    this.sentAt = sentAt;
  }

  /** The job with the id of a {@link Receipt}, in the partition {@code Default}. */
  public static JobQuery of(String queue, String transactionId) {
    return new JobQuery(queue, transactionId, null, null, null);
  }

  /** The partition that the job was sent to; null for {@code Default}. */
  public JobQuery partition(@Nullable String name) {
    return new JobQuery(queue, transactionId, name, group, sentAt);
  }

  /** The consumer group whose state is wanted; by default the one that is worst off. */
  public JobQuery group(@Nullable String name) {
    return new JobQuery(queue, transactionId, partition, name, sentAt);
  }

  /**
   * When the job was sent, to within five minutes. A generated id contains that time. With an id of
   * your own, the cell otherwise searches only the newest messages.
   */
  public JobQuery sentAt(@Nullable Instant time) {
    return new JobQuery(queue, transactionId, partition, group, time);
  }

  String path() {
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    add(query, "partition", partition);
    add(query, "consumerGroup", group);
    add(query, "sentAt", sentAt);
    return "/api/v1/jobs/%s/%s%s"
        .formatted(Requests.encode(queue), Requests.encode(transactionId), query);
  }

  private static void add(StringJoiner query, String name, @Nullable Object value) {
    if (value != null) {
      query.add(name + "=" + Requests.encode(value.toString()));
    }
  }
}
