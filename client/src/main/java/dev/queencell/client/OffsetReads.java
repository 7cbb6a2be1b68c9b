package dev.queencell.client;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.json.Json;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads messages from partitions by offset, without a lease and without affecting consumer groups.
 * Thread-safe.
 */
public final class OffsetReads {
  /**
   * A partition and offset to read from; the read ends after the segment that reaches {@code
   * maxBytes}.
   *
   * @param partitionId the id in the response that the offset came from; null for any partition of
   *     that name
   */
  public record From(
      String queue, String partition, long offset, int maxBytes, @Nullable String partitionId) {

    /**
     * The same position, with the error {@code PARTITION_RECREATED} if the partition has another
     * id.
     */
    public From inPartition(@Nullable String id) {
      return new From(queue, partition, offset, maxBytes, id);
    }

    public From(String queue, String partition, long offset) {
      this(queue, partition, offset, 1024 * 1024, null);
    }
  }

  /** A message that was read by offset, with its payload as JSON text. */
  public record Message(
      long offset, String transactionId, byte[] payload, Instant ts, Map<String, String> headers) {}

  /**
   * The messages that were read from one partition, with its offset bounds.
   *
   * @param highWatermark the next offset that the partition will assign
   * @param logStartOffset the oldest offset that is kept
   * @param error null, {@code OFFSET_OUT_OF_RANGE}, {@code PARTITION_RECREATED} or {@code
   *     UNKNOWN_TOPIC_OR_PARTITION}
   * @param partitionId changes when the partition is recreated; null without a partition
   */
  public record Fetched(
      String queue,
      String partition,
      List<Message> records,
      long highWatermark,
      long logStartOffset,
      @Nullable String error,
      @Nullable String partitionId) {}

  /** A partition in a listing, with its first and last offset and the time of its last write. */
  public record Partition(String name, long lastOffset, long logStart, Instant lastWriteAt) {}

  /**
   * A page of the partitions that were written since a given time.
   *
   * @param safeTime no message of this time or before can still appear
   * @param next null on the last page
   * @param error null, {@code UNKNOWN_TOPIC_OR_PARTITION} or {@code BAD_CURSOR}
   */
  public record Changed(
      Instant safeTime,
      List<Partition> partitions,
      @Nullable String next,
      @Nullable String error) {}

  private record FetchResponse(List<Fetched> entries) {}

  private record ChangedResponse(Instant safeTime, List<Changed> entries) {}

  private final Requests requests;

  OffsetReads(Requests requests) {
    this.requests = requests;
  }

  /**
   * Reads from up to 1,024 positions, and waits up to {@code waitMs} while all are at their ends.
   */
  public List<Fetched> fetch(List<From> places, long waitMs) {
    var request = Map.of("entries", places, "maxWaitMs", waitMs);
    return requests.call("POST", "/api/v1/fetch", request, waitMs, FetchResponse.class).entries();
  }

  /**
   * The partitions that were written at or after a time.
   *
   * @param since null lists all partitions, by name
   * @param after {@code next} of the page before; null for the first page
   */
  public Changed changed(String queue, @Nullable Instant since, @Nullable String after) {
    var entry = Json.with(Json.with(Map.of("queue", queue), "since", since), "after", after);
    var response =
        requests.post(
            "/api/v1/partitions/changed", Map.of("entries", List.of(entry)), ChangedResponse.class);
    var page = response.entries().getFirst();
    return new Changed(response.safeTime(), page.partitions(), page.next(), page.error());
  }
}
