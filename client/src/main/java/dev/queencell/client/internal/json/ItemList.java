package dev.queencell.client.internal.json;

import java.util.function.Function;

/** A request body that is one list of items, written directly as JSON bytes. Not thread-safe. */
public class ItemList {
  public static final byte[] PARTITION = JsonBytes.ascii(",\"partition\":");

  private static final byte[] TRANSACTION = JsonBytes.ascii(",\"transactionId\":");
  private static final byte[] PAYLOAD = JsonBytes.ascii(",\"payload\":");

  public final JsonBytes json = new JsonBytes(1024);
  private final int openingBytes;
  private int size;

  /** Starts with the document up to its first item. */
  public ItemList(byte[] opening) {
    openingBytes = json.raw(opening).length();
  }

  public int size() {
    return size;
  }

  /** The length of the closed document. */
  public int sizeBytes() {
    return json.length() + 2;
  }

  /** Where the next item goes. */
  public JsonBytes next() {
    if (size++ > 0) {
      json.raw(',');
    }
    return json;
  }

  /** Runs code that adds items, and takes them back if the document then exceeds a size. */
  public boolean addWithin(int bytesMax, Runnable adding) {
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
  public void endMessage(String transactionId, byte[] payload, int offset, int length) {
    if (transactionId != null) {
      json.raw(TRANSACTION).string(transactionId);
    }
    json.raw(PAYLOAD).raw(payload, offset, length).raw('}');
  }

  /** Closes the document, which then takes no item until it is emptied. */
  public JsonBytes closed() {
    return json.raw(']').raw('}');
  }

  /** Closes the document and passes it to {@code request}; more items can be added afterwards. */
  public <T> T send(Function<JsonBytes, T> request) {
    try {
      return request.apply(closed());
    } finally {
      json.truncate(json.length() - 2);
    }
  }

  public void clear() {
    json.truncate(openingBytes);
    size = 0;
  }
}
