package dev.queencell.client;

import dev.queencell.client.internal.json.ItemList;
import dev.queencell.client.internal.json.JsonBytes;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** A batch of messages, whose values are encoded by the client that sends it. Not thread-safe. */
abstract sealed class Batch permits PushBatch, TransactionBatch {
  final ItemList items;
  private final List<Gap> gaps = new ArrayList<>(0);

  /** The place of a payload that awaits its sender's codecs. */
  private record Gap(int at, NewMessage message) {}

  Batch(ItemList items) {
    this.items = items;
  }

  /** How many items it holds. */
  public int size() {
    return items.size();
  }

  /** Ends an item whose payload may still be a value; see {@link #encode}. */
  final void endMessage(NewMessage message) {
    var payload = message.isEncoded() ? message.payload() : new byte[0];
    items.endMessage(message.transactionId, payload, 0, payload.length);
    if (!message.isEncoded()) {
      gaps.add(new Gap(items.json.length() - 1, message));
    }
  }

  /** Writes the payloads that were added as values. The batch stays as it is if a codec fails. */
  final void encode(Function<Type, Codec<Object>> codecs) {
    if (gaps.isEmpty()) {
      return;
    }
    var json = items.json;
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

  final void empty() {
    items.clear();
    gaps.clear();
  }
}
