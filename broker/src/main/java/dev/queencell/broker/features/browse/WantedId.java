package dev.queencell.broker.features.browse;

import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.HttpProblem;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The id that a list of messages is searched for. {@code transactionId} takes exactly the
 * producer's id. {@code id} is for what a person has pasted: either id of a message, with or
 * without the white space around it.
 *
 * @param text a part of every transaction id that matches
 * @param key the key of that text
 * @param pasted the key of {@code id} as it was given; null for {@code transactionId}
 */
record WantedId(String text, TransactionKey key, TransactionKey pasted) {
  /** Null if the query names no id. */
  static WantedId of(Query query) {
    var exact = query.text("transactionId");
    var pasted = query.text("id");
    if (pasted == null) {
      return exact == null ? null : new WantedId(exact, keyOf(exact), null);
    }
    if (exact != null) {
      throw HttpProblem.badRequest("bad query: give id or transactionId, not both");
    }
    return new WantedId(pasted.strip(), keyOf(pasted.strip()), keyOf(pasted));
  }

  private static TransactionKey keyOf(String id) {
    return TransactionKey.of(Slice.utf8(id));
  }

  boolean isOf(Frames.Reader frame) {
    var own = TransactionKey.of(frame);
    return own.equals(key)
        || (pasted != null && (own.equals(pasted) || TransactionKey.of(frame.id()).equals(key)));
  }

  /** A matching frame holds these bytes or {@link #asBytes}. */
  byte[] asText() {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  byte[] asBytes() {
    return ByteBuffer.allocate(TransactionKey.BYTES).putLong(key.high()).putLong(key.low()).array();
  }
}
