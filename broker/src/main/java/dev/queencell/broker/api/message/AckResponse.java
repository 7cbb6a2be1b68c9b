package dev.queencell.broker.api.message;

import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import java.util.List;

/**
 * Serialises the response to an acknowledgement request as a JSON array with one result per item,
 * as in the Queen MQ 1.x API that this broker implements. Older clients expect an object for a
 * single acknowledgement, but no response can be both.
 */
final class AckResponse {
  private static final byte[] INDEX = JsonOut.ascii("{\"index\":");
  private static final byte[] TRANSACTION_ID = JsonOut.ascii(",\"transactionId\":");
  private static final byte[] SUCCESS = JsonOut.ascii(",\"success\":");
  private static final byte[] ERROR = JsonOut.ascii(",\"error\":");
  private static final byte[] RELEASED = JsonOut.ascii(",\"leaseReleased\":");
  private static final byte[] DLQ = JsonOut.ascii(",\"dlq\":");
  private static final byte[] NOOP = JsonOut.ascii(",\"noop\":");
  private static final byte[] CONFLATED = JsonOut.ascii(",\"conflated\":");
  private static final int ITEM_BYTES = 192;

  private AckResponse() {}

  static JsonOut write(List<AckItem> items, List<AckOutcome> outcomes) {
    var out = new JsonOut(items.size() * ITEM_BYTES);
    // Consecutive items mostly have the same outcome, so its JSON is reused.
    var ending = new JsonOut(ITEM_BYTES);
    out.raw('[');
    for (int i = 0; i < items.size(); i++) {
      var outcome = outcomes.get(i);
      out.comma().raw(INDEX).number(i);
      out.raw(TRANSACTION_ID).string(items.get(i).transactionId());
      if (i == 0 || !outcome.equals(outcomes.get(i - 1))) {
        ending.clear();
        write(outcome, ending);
      }
      out.raw(ending);
    }
    return out.raw(']');
  }

  /**
   * Writes the field {@code error}, and a {@code code} for an expired lease, which clients handle.
   */
  static void writeError(AckOutcome outcome, JsonOut out) {
    out.raw(ERROR).string(outcome.error());
    if (AckOutcome.LEASE_INVALID.equals(outcome.error())) {
      out.field("code").string("lease_expired");
    }
  }

  private static void write(AckOutcome outcome, JsonOut out) {
    out.raw(SUCCESS).bool(outcome.success());
    writeError(outcome, out);
    out.raw(RELEASED).bool(outcome.leaseReleased());
    out.raw(DLQ).bool(outcome.deadLettered());
    out.raw(NOOP).bool(outcome.noop());
    if (outcome.conflated() >= 0) {
      out.raw(CONFLATED).number(outcome.conflated());
    }
    out.raw('}');
  }
}
