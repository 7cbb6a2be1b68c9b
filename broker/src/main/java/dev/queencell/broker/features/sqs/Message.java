package dev.queencell.broker.features.sqs;

import dev.queencell.broker.storage.Slice;
import java.math.BigInteger;
import java.util.Map;

/**
 * An SQS message as its sender supplied it: body, attributes and system attributes. It is stored as
 * a JSON payload of this form:
 *
 * <pre>
 * {"body":"…",
 *  "attributes":{"kind":{"StringValue":"x","DataType":"String"}},
 *  "system":{"MessageGroupId":"…","MessageDeduplicationId":"…","AWSTraceHeader":"…"}}
 * </pre>
 *
 * An empty map is left out. A flag of the stored message distinguishes this payload from that of a
 * native push.
 */
record Message(Slice body, MessageAttributes attributes, Map<String, String> system) {
  static final String GROUP_ID = "MessageGroupId";
  static final String DEDUPLICATION_ID = "MessageDeduplicationId";
  static final String TRACE_HEADER = "AWSTraceHeader";

  private static final String BODY = "body";
  private static final Plural ATTRIBUTES = new Plural("attributes", "attribute", "name");
  private static final Plural SYSTEM = new Plural("system", "system", "name");
  private static final int SEQUENCE_SHIFT = 20;

  /** The size that {@code MaximumMessageSize} bounds. */
  int sizeBytes() {
    return body.length() + attributes.sizeBytes();
  }

  Slice payload() {
    // Spare capacity for some escapes, so that the buffer seldom grows.
    int capacity = body.length() + body.length() / 8 + 64 * (1 + system.size());
    var json = new JsonResult(capacity + 64 * attributes.byName().size());
    json.text(BODY, body);
    attributes.write(json, ATTRIBUTES);
    return json.textMap(SYSTEM, system).end();
  }

  /**
   * Reads a stored payload. The JSON text of a native push is the body.
   *
   * @param payload decrypted, if the broker has its key
   * @param isSqs the flag of the frame
   */
  static Message of(Slice payload, boolean isSqs) {
    var stored = isSqs ? JsonReader.readStored(payload) : null;
    var body = stored == null ? null : stored.bytes(BODY);
    if (body == null) {
      return new Message(forXml(payload), MessageAttributes.NONE, Map.of());
    }
    return new Message(body, MessageAttributes.read(stored, ATTRIBUTES), stored.textMap(SYSTEM));
  }

  /** Escapes U+FFFE and U+FFFF, which JSON allows in its strings and XML does not. */
  private static Slice forXml(Slice json) {
    return Texts.isAllowed(json)
        ? json
        : Slice.utf8(json.text().replace("\ufffe", "\\ufffe").replace("\uffff", "\\uffff"));
  }

  /**
   * The {@code SequenceNumber} of a stored message. Time and offset both rise within a partition,
   * and the time outweighs the offset when an unused partition has been deleted and recreated.
   */
  static String sequenceNumber(long createdAtMicros, long offset) {
    return BigInteger.valueOf(createdAtMicros)
        .shiftLeft(SEQUENCE_SHIFT)
        .add(BigInteger.valueOf(offset))
        .toString();
  }
}
