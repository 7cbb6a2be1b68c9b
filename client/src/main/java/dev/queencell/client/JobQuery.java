package dev.queencell.client;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.json.Json;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Names the job whose {@link JobState} is wanted. Immutable. */
public final class JobQuery {
  final String queue;
  final String transactionId;
  final Map<String, Object> parameters;

  private JobQuery(String queue, String transactionId, Map<String, Object> parameters) {
    this.queue = Objects.requireNonNull(queue, "queue");
    this.transactionId = Objects.requireNonNull(transactionId, "transactionId");
    this.parameters = parameters;
  }

  /** The job with the id of a {@link Receipt}, in the partition {@code Default}. */
  public static JobQuery of(String queue, String transactionId) {
    return new JobQuery(queue, transactionId, Map.of());
  }

  /** The partition that the job was sent to; null for {@code Default}. */
  public JobQuery partition(@Nullable String name) {
    return with("partition", name);
  }

  /** The consumer group whose state is wanted; by default the one that is worst off. */
  public JobQuery group(@Nullable String name) {
    return with("consumerGroup", name);
  }

  /**
   * When the job was sent, to within five minutes. A generated id contains that time. With an id of
   * your own, the cell otherwise searches only the newest messages.
   */
  public JobQuery sentAt(@Nullable Instant time) {
    return with("sentAt", time);
  }

  String path() {
    var query = new StringJoiner("&", "?", "").setEmptyValue("");
    parameters.forEach((name, value) -> query.add(name + "=" + Requests.encode(value.toString())));
    return "/api/v1/jobs/%s/%s%s"
        .formatted(Requests.encode(queue), Requests.encode(transactionId), query);
  }

  private JobQuery with(String name, @Nullable Object value) {
    return new JobQuery(queue, transactionId, Json.with(parameters, name, value));
  }
}
