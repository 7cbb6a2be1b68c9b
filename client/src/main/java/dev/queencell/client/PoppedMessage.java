package dev.queencell.client;

import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** A view on one message of a {@link PopResult}; holds no bytes of its own. Immutable. */
public final class PoppedMessage {
  static final byte[][] COLUMNS =
      Rows.columns(
          "transactionId",
          "partitionId",
          "partition",
          "leaseId",
          "id",
          "createdAt",
          "data",
          "deliveryAttempt",
          "offset",
          "headers",
          "queue",
          "delivery",
          "suspect",
          "unordered",
          "lastAttempt");
  static final int TRANSACTION_ID = 0;
  static final int PARTITION_ID = 1;
  static final int PARTITION = 2;
  static final int LEASE_ID = 3;
  static final int ID = 4;
  static final int CREATED_AT = 5;
  static final int PAYLOAD = 6;
  static final int ATTEMPT = 7;
  static final int OFFSET = 8;
  private static final int HEADERS = 9;
  private static final int QUEUE = 10;
  private static final int DELIVERY = 11;
  private static final int SUSPECT = 12;
  private static final int UNORDERED = 13;
  private static final int LAST_ATTEMPT = 14;
  private static final byte[] TRUE = JsonBytes.ascii("true");
  private static final byte[] SHARED = JsonBytes.ascii("\"shared\"");
  private static final byte[] ORDERED = JsonBytes.ascii("\"ordered\"");
  private static final byte[] NULL = JsonBytes.ascii("null");

  private final Rows rows;
  private final int row;
  private final PopOrigin origin;

  /** Takes the place of the worker's {@link #complete}; null for none. */
  private final BiConsumer<List<NewMessage>, Riders> completion;

  PoppedMessage(Rows rows, int row, PopOrigin origin) {
    this(rows, row, origin, null);
  }

  private PoppedMessage(
      Rows rows, int row, PopOrigin origin, BiConsumer<List<NewMessage>, Riders> completion) {
    this.completion = completion;
    this.origin = origin;
    this.rows = rows;
    this.row = row;
  }

  public String id() {
    return rows.string(row, ID);
  }

  public String transactionId() {
    return rows.string(row, TRANSACTION_ID);
  }

  public String queue() {
    return origin.queue().isEmpty() ? rows.string(row, QUEUE) : origin.queue();
  }

  /** The consumer group that has popped it; empty for none. */
  public String group() {
    return origin.group();
  }

  /** Its position in its partition. */
  public long offset() {
    return rows.number(row, OFFSET);
  }

  /** Empty when it has none. */
  public Map<String, String> headers() {
    if (rows.end(row, HEADERS) == 0) {
      return Map.of();
    }
    var headers = new LinkedHashMap<String, String>();
    for (var header : rows.tree(row, HEADERS).properties()) {
      headers.put(header.getKey(), header.getValue().asString(""));
    }
    return Collections.unmodifiableMap(headers);
  }

  public String partition() {
    return rows.string(row, PARTITION);
  }

  public String partitionId() {
    return rows.string(row, PARTITION_ID);
  }

  public String leaseId() {
    return rows.string(row, LEASE_ID);
  }

  /** When it was stored, in the broker's own notation (ISO-8601, microseconds). */
  public String createdAt() {
    return rows.string(row, CREATED_AT);
  }

  /**
   * The mode of its partition, which determines whether its ack concerns other messages too. In a
   * {@link DeliveryMode#JOBS} queue it is {@code SHARED} or {@code ORDERED}.
   */
  public DeliveryMode delivery() {
    if (rows.is(row, DELIVERY, SHARED) || rows.is(row, UNORDERED, TRUE)) {
      return DeliveryMode.SHARED;
    }
    return rows.is(row, DELIVERY, ORDERED) ? DeliveryMode.ORDERED : DeliveryMode.SPAN;
  }

  /** Whether its last lease expired, so that it may have crashed its worker. */
  boolean isSuspect() {
    return rows.is(row, SUSPECT, TRUE);
  }

  /** 1 on its first delivery. A {@code span} queue counts the deliveries of the whole batch. */
  public int deliveryAttempt() {
    return (int) rows.number(row, ATTEMPT);
  }

  /** Whether a failure would give it up; see {@link Message#lastAttempt}. */
  public boolean lastAttempt() {
    return rows.is(row, LAST_ATTEMPT, TRUE);
  }

  /** Whether the consume loop that popped it has begun to stop; false without such a loop. */
  public boolean stopping() {
    return origin.worker() != null && origin.worker().stopping().getAsBoolean();
  }

  PoppedMessage completingWith(BiConsumer<List<NewMessage>, Riders> other) {
    return new PoppedMessage(rows, row, origin, other);
  }

  void complete(List<NewMessage> followUps, Riders state) {
    if (completion != null) {
      completion.accept(followUps, state);
      return;
    }
    if (origin.worker() == null) {
      throw new IllegalStateException(
          "only a worker's handler can complete its job; a target's job has no lease");
    }
    if (isCompleted()) {
      throw new IllegalStateException("job " + transactionId() + " is completed already");
    }
    long sinceNanos = System.nanoTime();
    var took = new CompletableFuture<Long>();
    origin.worker().completeNanos().put(row, took);
    try {
      origin.worker().completer().complete(this, followUps, state);
      noteCompleted();
    } finally {
      took.complete(System.nanoTime() - sinceNanos);
    }
  }

  /** Waits for a running call of {@link #complete}, and returns how long it took; 0 for none. */
  long awaitCompleteNanos() throws InterruptedException, ExecutionException {
    var took = origin.worker() == null ? null : origin.worker().completeNanos().get(row);
    return took == null ? 0 : took.get();
  }

  /**
   * Tells its worker that the handler has completed it. In a {@code span} queue, that has completed
   * the earlier messages of its partition too.
   */
  void noteCompleted() {
    if (origin.worker() == null) {
      return;
    }
    for (int i = delivery() == DeliveryMode.SPAN ? 0 : row; i <= row; i++) {
      if (samePartition(new PoppedMessage(rows, i, origin))) {
        origin.worker().completedRows().add(i);
      }
    }
  }

  boolean isCompleted() {
    return origin.worker() != null && origin.worker().completedRows().contains(row);
  }

  /** The bytes that hold the payload, shared with the other messages: never change them. */
  public byte[] payloadBuffer() {
    return rows.bytes;
  }

  /** Where the payload starts in {@link #payloadBuffer()}. */
  public int payloadOffset() {
    return rows.start(row, PAYLOAD);
  }

  public int payloadLength() {
    return rows.end(row, PAYLOAD) - payloadOffset();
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
    return hasSame(PARTITION_ID, other);
  }

  /** Whether a field is written as in the other message. */
  boolean hasSame(int field, PoppedMessage other) {
    return Arrays.equals(
        rows.bytes,
        rows.start(row, field),
        rows.end(row, field),
        other.rows.bytes,
        other.rows.start(other.row, field),
        other.rows.end(other.row, field));
  }

  /** Writes a field's JSON as it came, quotes and escapes included; {@code ""} when absent. */
  void writeRaw(JsonBytes json, int field) {
    int start = rows.start(row, field);
    int end = rows.end(row, field);
    if (start == end || rows.is(row, field, NULL)) {
      json.raw('"').raw('"');
    } else {
      json.raw(rows.bytes, start, end - start);
    }
  }
}
