package dev.queencell.client;

import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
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
  private final List<Gap> gaps = new ArrayList<>(0);
  private int size;

  /** The place of a payload that awaits its sender's codecs. */
  private record Gap(int at, NewMessage message) {}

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

  /** Runs code that adds items, and takes them back if the document then exceeds a size. */
  final boolean addWithin(int bytesMax, Runnable adding) {
    int lengthBefore = json.length();
    int sizeBefore = size;
    adding.run();
    if (sizeBytes() <= bytesMax) {
      return true;
    }
    json.truncate(lengthBefore);
    size = sizeBefore;
    return false;
  }

  /** Ends a pushed item whose queue and partition have been written. */
  final void endMessage(String transactionId, byte[] payload, int offset, int length) {
    if (transactionId != null) {
      json.raw(TRANSACTION).string(transactionId);
    }
    json.raw(PAYLOAD).raw(payload, offset, length).raw('}');
  }

  /** The same for a message whose payload may still be a value; see {@link #encode}. */
  final void endMessage(NewMessage message) {
    var payload = message.isEncoded() ? message.payload() : new byte[0];
    endMessage(message.transactionId, payload, 0, payload.length);
    if (!message.isEncoded()) {
      gaps.add(new Gap(json.length() - 1, message));
    }
  }

  /** Writes the payloads that were added as values. The batch stays as it is if a codec fails. */
  final void encode(Function<Type, Codec<Object>> codecs) {
    if (gaps.isEmpty()) {
      return;
    }
    var whole = new JsonBytes(json.length());
    int from = 0;
    for (var gap : gaps) {
      whole.raw(json.buffer(), from, gap.at - from).raw(gap.message.encoded(codecs).payload());
      from = gap.at;
    }
    whole.raw(json.buffer(), from, json.length() - from);
    json.truncate(0).raw(whole);
    gaps.clear();
  }

  final void reserve(int bytes) {
    json.reserve(bytes);
  }

  final void empty() {
    json.truncate(opening.length);
    gaps.clear();
    size = 0;
  }

  /** Closes the document, which then takes no item until it is emptied. */
  final JsonBytes closed() {
    return json.raw(']').raw('}');
  }

  /** Closes the document and passes it to {@code request}; more items can be added afterwards. */
  final <T> T send(Function<JsonBytes, T> request) {
    try {
      return request.apply(closed());
    } finally {
      json.truncate(json.length() - 2);
    }
  }
}
