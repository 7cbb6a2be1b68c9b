package dev.queencell.client;

import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * The messages of one pop, as slices of the answer's bytes: one pass finds where each value lies,
 * nothing is decoded before it is asked for. Immutable.
 */
public final class PopResult {
  /** What is remembered of a message: start and end of each of these, then its attempt. */
  static final int TRANSACTION_ID = 0;

  static final int PARTITION_ID = 2;
  static final int PARTITION = 4;
  static final int LEASE_ID = 6;
  static final int ID = 8;
  static final int CREATED_AT = 10;
  static final int PAYLOAD = 12;
  static final int ATTEMPT = 14;
  static final int FIELDS = 15;

  /** The names of those fields, in their order. */
  private static final byte[][] NAMES =
      Stream.of(
              "transactionId",
              "partitionId",
              "partition",
              "leaseId",
              "id",
              "createdAt",
              "data",
              "deliveryAttempt")
          .map(JsonBytes::ascii)
          .toArray(byte[][]::new);

  private static final byte[] MESSAGES = JsonBytes.ascii("messages");
  private static final byte[] NULL = JsonBytes.ascii("null");
  private static final int CAPACITY_MESSAGES = 16;

  /** Nothing popped. */
  public static final PopResult EMPTY = new PopResult(new byte[0], new int[0], 0);

  private final byte[] body;
  private int[] fields;
  private int size;

  private PopResult(byte[] body, int[] fields, int size) {
    this.body = body;
    this.fields = fields;
    this.size = size;
  }

  static PopResult parse(byte[] body) {
    var result = new PopResult(body, new int[FIELDS * CAPACITY_MESSAGES], 0);
    var json = new JsonCursor("pop", body);
    json.expect('{');
    while (json.nextName()) {
      if (json.is(MESSAGES) && json.take('[')) {
        while (json.nextRow()) {
          result.readMessage(json);
        }
      } else {
        json.value();
      }
    }
    return result;
  }

  private void readMessage(JsonCursor json) {
    int base = size * FIELDS;
    if (base == fields.length) {
      fields = Arrays.copyOf(fields, fields.length * 2);
    }
    while (json.nextName()) {
      int field = fieldOf(json);
      json.value();
      if (field == ATTEMPT) {
        fields[base + ATTEMPT] = json.number();
      } else if (field == PAYLOAD || (field >= 0 && !json.is(NULL))) {
        fields[base + field] = json.start();
        fields[base + field + 1] = json.end();
      }
    }
    size++;
  }

  private static int fieldOf(JsonCursor json) {
    for (int i = 0; i < NAMES.length; i++) {
      if (json.is(NAMES[i])) {
        return 2 * i;
      }
    }
    return -1;
  }

  public int size() {
    return size;
  }

  public boolean isEmpty() {
    return size == 0;
  }

  /** One message, a view on this result. */
  public PoppedMessage message(int index) {
    if (index < 0 || index >= size) {
      throw new IndexOutOfBoundsException("message " + index + " of " + size);
    }
    return new PoppedMessage(this, index * FIELDS);
  }

  /** All messages, views on this result. */
  public List<PoppedMessage> messages() {
    return new AbstractList<>() {
      @Override
      public PoppedMessage get(int index) {
        return message(index);
      }

      @Override
      public int size() {
        return size;
      }
    };
  }

  /** The lease that covers every message; empty when nothing was popped or the pop acked itself. */
  public String leaseId() {
    return size == 0 ? "" : message(0).leaseId();
  }

  byte[] body() {
    return body;
  }

  int field(int position) {
    return fields[position];
  }
}
