package dev.queencell.client.internal.json;

import dev.queencell.client.DeliveryMode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** One message of a {@link PopResponse}. Its fields are documented in {@code PoppedMessage}. */
public class MessageRow {
  private static final List<String> NAMES = new ArrayList<>();
  static final int TRANSACTION_ID = column("transactionId");
  static final int PARTITION_ID = column("partitionId");
  public static final int PARTITION = column("partition");
  public static final int LEASE_ID = column("leaseId");
  public static final int ID = column("id");
  public static final int CREATED_AT = column("createdAt");
  public static final int PAYLOAD = column("data");
  private static final int ATTEMPT = column("deliveryAttempt");
  public static final int OFFSET = column("offset");
  public static final int HEADERS = column("headers");
  private static final int QUEUE = column("queue");
  private static final int DELIVERY = column("delivery");
  private static final int SUSPECT = column("suspect");
  private static final int UNORDERED = column("unordered");
  private static final int LAST_ATTEMPT = column("lastAttempt");
  static final byte[][] COLUMNS = Rows.columns(NAMES.toArray(String[]::new));

  private static final byte[] SHARED = JsonBytes.ascii("\"shared\"");
  private static final byte[] ORDERED = JsonBytes.ascii("\"ordered\"");
  private static final byte[] NULL = JsonBytes.ascii("null");

  public final PopResponse response;
  public final Rows rows;
  public final int index;

  public MessageRow(PopResponse response, int index) {
    this.response = response;
    this.index = index;
    rows = response.rows();
  }

  private static int column(String name) {
    NAMES.add(name);
    return NAMES.size() - 1;
  }

  public String string(int field) {
    return rows.string(index, field);
  }

  public String queue() {
    return response.queue().isEmpty() ? string(QUEUE) : response.queue();
  }

  public String transactionId() {
    return string(TRANSACTION_ID);
  }

  public String partitionId() {
    return string(PARTITION_ID);
  }

  public boolean isLeased() {
    return !string(LEASE_ID).isEmpty();
  }

  public DeliveryMode delivery() {
    if (rows.is(index, DELIVERY, SHARED) || rows.isTrue(index, UNORDERED)) {
      return DeliveryMode.SHARED;
    }
    return rows.is(index, DELIVERY, ORDERED) ? DeliveryMode.ORDERED : DeliveryMode.SPAN;
  }

  /** Whether its last lease expired, so that it may have crashed its worker. */
  public boolean isSuspect() {
    return rows.isTrue(index, SUSPECT);
  }

  public int deliveryAttempt() {
    return (int) rows.number(index, ATTEMPT);
  }

  public boolean lastAttempt() {
    return rows.isTrue(index, LAST_ATTEMPT);
  }

  public boolean samePartition(MessageRow other) {
    return hasSame(PARTITION_ID, other);
  }

  /** Whether a field is written as in the other message. */
  boolean hasSame(int field, MessageRow other) {
    return Arrays.equals(
        rows.bytes,
        rows.start(index, field),
        rows.end(index, field),
        other.rows.bytes,
        other.rows.start(other.index, field),
        other.rows.end(other.index, field));
  }

  /** Writes a field's JSON as it came, quotes and escapes included; {@code ""} when absent. */
  void writeRaw(JsonBytes json, int field) {
    int start = rows.start(index, field);
    int end = rows.end(index, field);
    if (start == end || rows.is(index, field, NULL)) {
      json.raw('"').raw('"');
    } else {
      json.raw(rows.bytes, start, end - start);
    }
  }
}
