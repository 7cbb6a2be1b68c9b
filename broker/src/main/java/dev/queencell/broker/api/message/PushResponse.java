package dev.queencell.broker.api.message;

import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import java.util.List;

/**
 * Serialises the response to a push: a JSON array with one result per item, in request order. The
 * snake-case field names are those of Queen MQ, whose API this broker implements; camel-case
 * aliases repeat them for clients that expect those.
 */
public final class PushResponse {
  private static final byte[] INDEX = JsonOut.ascii("{\"index\":");
  private static final byte[] MESSAGE_ID = JsonOut.ascii(",\"message_id\":\"");
  private static final byte[] MESSAGE_ID_ALIAS = JsonOut.ascii("\",\"messageId\":\"");
  private static final byte[] TRANSACTION_ID = JsonOut.ascii("\",\"transaction_id\":");
  private static final byte[] TRANSACTION_ID_ALIAS = JsonOut.ascii(",\"transactionId\":");
  private static final byte[] QUEUE = JsonOut.ascii(",\"queueName\":");
  private static final byte[] QUEUED = JsonOut.ascii(",\"status\":\"queued\"}");
  private static final byte[] DUPLICATE = JsonOut.ascii(",\"status\":\"duplicate\"}");
  private static final byte[] BUFFERED = JsonOut.ascii(",\"status\":\"buffered\"}");
  private static final int ITEM_BYTES = 320;

  private PushResponse() {}

  public static JsonOut write(List<PushItem> items, List<PushOutcome> outcomes) {
    return write(items, outcomes, false);
  }

  /**
   * The response to another broker's spooled items, which includes each failure's {@code cause}.
   */
  public static JsonOut writeForBroker(List<PushItem> items, List<PushOutcome> outcomes) {
    return write(items, outcomes, true);
  }

  private static JsonOut write(List<PushItem> items, List<PushOutcome> outcomes, boolean causes) {
    var out = new JsonOut(items.size() * ITEM_BYTES);
    var queue = new JsonOut(128);
    String lastQueue = null;
    out.raw('[');
    for (int i = 0; i < items.size(); i++) {
      var item = items.get(i);
      var outcome = outcomes.get(i);
      out.comma().raw(INDEX).number(i);
      ids(out, outcome);
      if (!item.queue().equals(lastQueue)) {
        lastQueue = item.queue();
        queue.clear();
        queue.raw(QUEUE).string(lastQueue);
      }
      out.raw(queue);
      if (causes && outcome.failure() != null) {
        out.field("cause").string(outcome.failure().cause().name());
      }
      if (outcome.failure() != null && outcome.failure().code() != null) {
        out.field("code").string(outcome.failure().code());
      }
      status(out, outcome);
    }
    return out.raw(']');
  }

  private static void status(JsonOut out, PushOutcome outcome) {
    switch (outcome.status()) {
      case QUEUED -> out.raw(QUEUED);
      case DUPLICATE -> out.raw(DUPLICATE);
      case BUFFERED -> out.raw(BUFFERED);
      case FAILED -> {
        out.field("status").string("failed");
        if (outcome.failure() != null && outcome.failure().text() != null) {
          out.field("error").string(outcome.failure().text());
        }
        out.raw('}');
      }
    }
  }

  private static void ids(JsonOut out, PushOutcome outcome) {
    var id = outcome.messageId() == null ? PushOutcome.UNKNOWN_ID : outcome.messageId();
    out.raw(MESSAGE_ID);
    int idAt = out.size();
    out.uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    out.raw(MESSAGE_ID_ALIAS).again(idAt, JsonOut.UUID_CHARS);
    out.raw(TRANSACTION_ID);
    int transactionAt = out.size();
    if (outcome.transactionId() == null) {
      out.raw('"').again(idAt, JsonOut.UUID_CHARS).raw('"');
    } else {
      out.string(outcome.transactionId());
    }
    int length = out.size() - transactionAt;
    out.raw(TRANSACTION_ID_ALIAS).again(transactionAt, length);
  }
}
