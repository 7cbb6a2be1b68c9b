package dev.queencell.client.internal.json;

import dev.queencell.client.DeliveryMode;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The response to a pop. Immutable.
 *
 * @param queue that of the request; empty for a pop by namespace or task
 * @param group that of the request; empty for the default group
 */
public record PopResponse(Rows rows, String queue, String group) {
  private static final byte[][] FIELDS =
      Rows.columns("prefetch", "acknowledged", "popRefused", "undeclaredSpan");
  private static final int PREFETCH = 0;
  private static final int ACKNOWLEDGED = 1;
  private static final int POP_REFUSED = 2;
  private static final int UNDECLARED_SPAN = 3;

  public static final PopResponse EMPTY = new PopResponse(JsonBytes.ascii("{}"), "", "");

  public PopResponse(byte[] body, String queue, String group) {
    this(new Rows(body, Rows.Shape.UNDER_MESSAGES, MessageRow.COLUMNS, FIELDS), queue, group);
  }

  /** A response with one message that no pop has brought. */
  public static PopResponse ofOne(
      String queue, ObjectNode fields, Map<String, String> headers, byte[] payload) {
    var row = Json.bytes(fields.putPOJO("headers", headers));
    var json = new JsonBytes(payload.length).asciiText("{\"messages\":[{\"data\":").raw(payload);
    json.raw(',').raw(row, 1, row.length - 1).asciiText("]}");
    return new PopResponse(json.toArray(), queue, "");
  }

  public int size() {
    return rows.size();
  }

  /** The outcome of the acks that the pop has carried. */
  public JsonNode acknowledged() {
    return rows.field(ACKNOWLEDGED);
  }

  public String popRefused() {
    return rows.field(POP_REFUSED).asString("");
  }

  /** Whether a worker may hold the queue's jobs before it can start them. */
  public boolean allowsPrefetch() {
    return rows.field(PREFETCH).asBoolean(false);
  }

  /** Whether an earlier pop has made a worker's group {@code span}, though no option says so. */
  public boolean isUndeclaredSpan() {
    return rows.field(UNDECLARED_SPAN).asBoolean(false);
  }

  public int sizeBytes() {
    return rows.bytes.length;
  }

  /** Judges by the first message, since only a pop by namespace or task can mix modes. */
  public boolean hasSpans() {
    return new MessageRow(this, 0).delivery() == DeliveryMode.SPAN;
  }
}
