package dev.queencell.client;

import java.util.function.Function;

/**
 * The base class of request bodies that are one list of items, written directly as JSON bytes.
 * Reusable; not thread-safe.
 */
abstract sealed class Batch permits AckBatch, PushBatch, TransactionBatch {
  static final byte[] PARTITION = JsonBytes.ascii(",\"partition\":");
  private static final byte[] TRANSACTION = JsonBytes.ascii(",\"transactionId\":");
  private static final byte[] PAYLOAD = JsonBytes.ascii(",\"payload\":");
  private static final int CAPACITY_BYTES = 1024;

  private final JsonBytes json = new JsonBytes(CAPACITY_BYTES);
  private final byte[] opening;
  private int size;

  /**
   * Makes an empty batch.
   *
   * @param opening the document up to its first item
   */
  Batch(byte[] opening) {
    this.opening = opening;
    json.raw(opening);
  }

  /** How many items it holds. */
  public int size() {
    return size;
  }

  /** The length of the closed document. */
  final int sizeBytes() {
    return json.length() + 2;
  }

  /** Where the next item goes. */
  final JsonBytes next() {
    if (size++ > 0) {
      json.raw(',');
    }
    return json;
  }

  /** Adds the items of another batch of the same kind. */
  final void addAll(Batch other) {
    if (other.size > 0) {
      int from = other.opening.length;
      next().raw(other.json.buffer(), from, other.json.length() - from);
      size += other.size - 1;
    }
  }

  /** Ends a pushed item whose queue and partition have been written. */
  final void endMessage(String transactionId, byte[] payload, int offset, int length) {
    if (transactionId != null) {
      json.raw(TRANSACTION).string(transactionId);
    }
    json.raw(PAYLOAD).raw(payload, offset, length).raw('}');
  }

  final void reserve(int bytes) {
    json.reserve(bytes);
  }

  final void empty() {
    json.truncate(opening.length);
    size = 0;
  }

  /** Closes the document, which then takes no item until it is emptied. */
  final JsonBytes closed() {
    return json.raw(']').raw('}');
  }

  /** Closes the document and passes it to {@code request}; more items can be added afterwards. */
  final byte[] send(Function<JsonBytes, byte[]> request) {
    try {
      return request.apply(closed());
    } finally {
      json.truncate(json.length() - 2);
    }
  }
}
