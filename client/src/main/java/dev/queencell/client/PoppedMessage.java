package dev.queencell.client;

import dev.queencell.client.internal.json.MessageRow;
import dev.queencell.client.internal.work.Job;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A view on one message of a {@link PopResult}; holds no bytes of its own. Immutable. */
public final class PoppedMessage {
  /** Commits {@link Message#complete}. */
  interface Completer {
    void complete(PoppedMessage job, List<NewMessage> followUps, Riders state);
  }

  /** A {@link Job} if a worker has popped it. */
  final MessageRow row;

  /** Null unless a handler can complete it. */
  final Completer completer;

  PoppedMessage(MessageRow row, Completer completer) {
    this.row = row;
    this.completer = completer;
  }

  public String id() {
    return row.string(MessageRow.ID);
  }

  public String transactionId() {
    return row.transactionId();
  }

  public String queue() {
    return row.queue();
  }

  /** The consumer group that has popped it; empty for none. */
  public String group() {
    return row.response.group();
  }

  /** Its position in its partition. */
  public long offset() {
    return row.rows.number(row.index, MessageRow.OFFSET);
  }

  /** Empty when it has none. */
  public Map<String, String> headers() {
    if (row.rows.end(row.index, MessageRow.HEADERS) == 0) {
      return Map.of();
    }
    var headers = new LinkedHashMap<String, String>();
    for (var header : row.rows.tree(row.index, MessageRow.HEADERS).properties()) {
      headers.put(header.getKey(), header.getValue().asString(""));
    }
    return Collections.unmodifiableMap(headers);
  }

  public String partition() {
    return row.string(MessageRow.PARTITION);
  }

  public String partitionId() {
    return row.partitionId();
  }

  public String leaseId() {
    return row.string(MessageRow.LEASE_ID);
  }

  /** When it was stored, in the broker's own notation (ISO-8601, microseconds). */
  public String createdAt() {
    return row.string(MessageRow.CREATED_AT);
  }

  /**
   * The mode of its partition, which determines whether its ack concerns other messages too. In a
   * {@link DeliveryMode#JOBS} queue it is {@code SHARED} or {@code ORDERED}.
   */
  public DeliveryMode delivery() {
    return row.delivery();
  }

  /** 1 on its first delivery. A {@code span} queue counts the deliveries of the whole batch. */
  public int deliveryAttempt() {
    return row.deliveryAttempt();
  }

  /** Whether a failure would give it up; see {@link Message#lastAttempt}. */
  public boolean lastAttempt() {
    return row.lastAttempt();
  }

  /** Whether the consume loop that popped it has begun to stop; false without such a loop. */
  public boolean stopping() {
    return row instanceof Job job && job.isStopping();
  }

  /** Tells its worker, if it has one, that the handler has completed it. */
  void noteCompleted() {
    if (row instanceof Job job) {
      job.noteCompleted();
    }
  }

  /** The bytes that hold the payload, shared with the other messages: never change them. */
  public byte[] payloadBuffer() {
    return row.rows.bytes;
  }

  /** Where the payload starts in {@link #payloadBuffer()}. */
  public int payloadOffset() {
    return row.rows.start(row.index, MessageRow.PAYLOAD);
  }

  public int payloadLength() {
    return row.rows.end(row.index, MessageRow.PAYLOAD) - payloadOffset();
  }

  /** A copy of the payload's JSON. */
  public byte[] payload() {
    return Arrays.copyOfRange(payloadBuffer(), payloadOffset(), payloadOffset() + payloadLength());
  }

  /**
   * The payload as a value.
   *
   * @throws IOException when the codec can't read it
   */
  public <T extends @Nullable Object> T decode(Codec<T> codec) throws IOException {
    return codec.decode(payload());
  }

  /** Whether it lies in the same partition as the other one, by id. */
  public boolean samePartition(PoppedMessage other) {
    return row.samePartition(other.row);
  }
}
