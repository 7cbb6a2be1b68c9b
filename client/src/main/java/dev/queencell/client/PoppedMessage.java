package dev.queencell.client;

import java.util.Arrays;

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
          "deliveryAttempt");
  static final int TRANSACTION_ID = 0;
  static final int PARTITION_ID = 1;
  static final int PARTITION = 2;
  static final int LEASE_ID = 3;
  static final int ID = 4;
  static final int CREATED_AT = 5;
  static final int PAYLOAD = 6;
  static final int ATTEMPT = 7;
  private static final byte[] NULL = JsonBytes.ascii("null");

  private final Rows rows;
  private final int row;

  PoppedMessage(Rows rows, int row) {
    this.rows = rows;
    this.row = row;
  }

  public String id() {
    return rows.string(row, ID);
  }

  public String transactionId() {
    return rows.string(row, TRANSACTION_ID);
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

  /** 1 on the first delivery of the batch that it came in. */
  public int deliveryAttempt() {
    return rows.number(row, ATTEMPT);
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

  /** Whether it lies in the same partition as the other one, by id. */
  public boolean samePartition(PoppedMessage other) {
    return Arrays.equals(
        rows.bytes,
        rows.start(row, PARTITION_ID),
        rows.end(row, PARTITION_ID),
        other.rows.bytes,
        other.rows.start(other.row, PARTITION_ID),
        other.rows.end(other.row, PARTITION_ID));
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
