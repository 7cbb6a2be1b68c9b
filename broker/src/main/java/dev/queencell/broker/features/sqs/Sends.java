package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.BATCH_REQUEST_TOO_LONG;
import static dev.queencell.api.sqs.SqsError.INVALID_MESSAGE_CONTENTS;
import static dev.queencell.api.sqs.SqsError.INVALID_PARAMETER_VALUE;
import static dev.queencell.api.sqs.SqsError.MISSING_PARAMETER;
import static dev.queencell.api.sqs.SqsError.OVER_LIMIT;
import static dev.queencell.api.sqs.SqsError.SERVICE_UNAVAILABLE;

import dev.queencell.api.sqs.SqsError;
import dev.queencell.api.sqs.SqsException;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.broker.api.http.OwnerForward;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushTag;
import dev.queencell.broker.engine.SqsCommands.Obstacle;
import dev.queencell.broker.engine.SqsCommands.Send;
import dev.queencell.broker.engine.SqsCommands.Sent;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.calls.SqsCalls;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Handles SQS's {@code SendMessage} and {@code SendMessageBatch}. Unlike a native push, a send is
 * never spooled to disk during a database outage, because the spool can't check that its queue
 * exists. Does not block. Thread-safe.
 */
record Sends(SqsCalls calls, Maintenance maintenance) {
  private static final Plural SYSTEM_ATTRIBUTES =
      new Plural("MessageSystemAttributes", "MessageSystemAttribute", "Name");
  private static final int BATCH_BYTES_MAX = 1024 * 1024;
  private static final int ID_CHARS_MAX = 128;
  private static final int SENDER_CHARS_MAX = 256;

  /** The trace header does not count in a message's size, so it needs a bound of its own. */
  private static final int TRACE_BYTES_MAX = 4_096;

  /** A validated SQS message, with the MD5 digests that the response returns to its sender. */
  private record Checked(Send send, String bodyMd5, String attributesMd5, String systemMd5) {}

  void send(ActionCall call, SqsQueue queue, Parameters parameters) {
    if (maintenance.pushSwitch()) {
      throw SERVICE_UNAVAILABLE.because("An operator has paused all sends.");
    }
    var entries = Batch.entries(call.action, parameters);
    boolean isBatch = Batch.isBatch(call.action);
    if (isBatch) {
      requireSize(entries);
      entries.forEach(entry -> requireFifoIds(queue, entry, INVALID_PARAMETER_VALUE));
    }
    var reader = new Reader(call, queue);
    var batch = Batch.read(call.action, entries, reader::read);
    int groupsMax = call.limit(SqsHeaders.MESSAGE_GROUPS_MAX);
    call.then(
        calls.send(queue, batch.map(Checked::send), groupsMax, call.exchange.caps()),
        outcomes -> respond(call, queue, batch, outcomes));
  }

  private static void requireSize(List<Parameters> entries) {
    long bytes = 0;
    for (var entry : entries) {
      var body = entry.bytes("MessageBody");
      bytes += (body == null ? 0 : body.length()) + MessageAttributes.sizeBytes(entry);
    }
    if (bytes > BATCH_BYTES_MAX) {
      throw BATCH_REQUEST_TOO_LONG.because(
          "The messages of a batch may have at most %d bytes, not %d."
              .formatted(BATCH_BYTES_MAX, bytes));
    }
  }

  private static void requireFifoIds(SqsQueue queue, Parameters entry, SqsError withoutGroup) {
    if (queue.isFifo() && entry.bytes(Message.GROUP_ID) == null) {
      throw withoutGroup.because("A message of a FIFO queue needs a MessageGroupId.");
    }
    if (queue.isFifo()
        && entry.bytes(Message.DEDUPLICATION_ID) == null
        && Attribute.CONTENT_DEDUPLICATION.isDefaultIn(queue)) {
      throw INVALID_PARAMETER_VALUE.because(
          "A message needs a MessageDeduplicationId, or its queue ContentBasedDeduplication.");
    }
  }

  /**
   * Validates the messages of one SQS send request, and converts them to the engine's push items.
   */
  private static final class Reader {
    private final SqsQueue queue;
    private final int bytesMax;
    private final Slice sender;
    private final String traceHeader;

    /** The tag of the next message; null unless a proxy has given the request an id. */
    private PushTag tag;

    Reader(ActionCall call, SqsQueue queue) {
      this.queue = queue;
      this.bytesMax =
          Math.min(
              Attribute.MAXIMUM_MESSAGE_SIZE.numberOf(queue),
              call.limit(SqsHeaders.PAYLOAD_BYTES_MAX));
      var named = usable(call.exchange.header(SqsHeaders.SENDER), SENDER_CHARS_MAX);
      var id = named == null ? usable(call.exchange.subject(), SENDER_CHARS_MAX) : named;
      this.sender = id == null ? null : Slice.utf8(id);
      this.traceHeader = usable(call.exchange.header(SqsHeaders.TRACE_ID), TRACE_BYTES_MAX);
      this.tag = OwnerForward.tagOf(call.exchange.header(OwnerForward.LEASE_HEADER), false);
    }

    private static String usable(String text, int charsMax) {
      return text == null || text.isEmpty() || text.length() > charsMax || !Texts.isAllowed(text)
          ? null
          : text;
    }

    Checked read(Parameters entry) {
      var own = tag;
      tag = own == null ? null : own.plus(1);
      var body = body(entry);
      var attributes = MessageAttributes.read(entry, MessageAttributes.NAME);
      var sentSystem = MessageAttributes.read(entry, SYSTEM_ATTRIBUTES);
      var system = new LinkedHashMap<String, String>();
      var message = new Message(body, attributes, system);
      if (message.sizeBytes() > bytesMax) {
        throw INVALID_PARAMETER_VALUE.because(
            "A message of this queue may have at most %d bytes, not %d."
                .formatted(bytesMax, message.sizeBytes()));
      }
      int delaySeconds = delaySeconds(entry);
      requireFifoIds(queue, entry, MISSING_PARAMETER);
      var groupId = id(entry, Message.GROUP_ID);
      var deduplicationId = deduplicationId(entry, body);
      putUnlessNull(system, Message.GROUP_ID, groupId);
      putUnlessNull(system, Message.DEDUPLICATION_ID, deduplicationId);
      putUnlessNull(system, Message.TRACE_HEADER, traceHeader(sentSystem));
      var partition = Partitions.of(queue.isFifo(), groupId, delaySeconds);
      var item =
          new PushItem(
              queue.name(),
              partition,
              null,
              sender,
              message.payload(),
              null,
              delaySeconds,
              null,
              true,
              own);
      boolean byGroup = queue.isFifo() && !Attribute.DEDUPLICATION_SCOPE.isDefaultIn(queue);
      var send = new Send(item, deduplicationId, byGroup ? groupId : null);
      return new Checked(send, Digests.md5(body), attributes.md5(), sentSystem.md5());
    }

    private static Slice body(Parameters entry) {
      var body = entry.bytes("MessageBody");
      if (body == null || body.length() == 0) {
        throw MISSING_PARAMETER.because("A message needs a MessageBody that is not empty.");
      }
      if (!Texts.isAllowed(body)) {
        throw INVALID_MESSAGE_CONTENTS.because(
            "A message body may contain only U+0009, U+000A, U+000D, U+0020 to U+D7FF, U+E000 to"
                + " U+FFFD and U+10000 to U+10FFFF.");
      }
      return body;
    }

    /** The message's own delay. The engine applies that of a FIFO queue itself. */
    private int delaySeconds(Parameters entry) {
      var attribute = Attribute.DELAY_SECONDS;
      int absent = queue.isFifo() ? 0 : attribute.numberOf(queue);
      int seconds = entry.number(attribute.wireName, attribute.min, attribute.max, absent);
      if (seconds > 0 && queue.isFifo()) {
        throw INVALID_PARAMETER_VALUE.because(
            "A message of a FIFO queue has no DelaySeconds of its own; set them on the queue.");
      }
      return seconds;
    }

    private String deduplicationId(Parameters entry, Slice body) {
      var id = id(entry, Message.DEDUPLICATION_ID);
      if (id != null && !queue.isFifo()) {
        throw INVALID_PARAMETER_VALUE.because("Only a FIFO queue takes a MessageDeduplicationId.");
      }
      return id == null && queue.isFifo() ? Digests.sha256(body) : id;
    }

    private String traceHeader(MessageAttributes sentSystem) {
      var sent = sentSystem.byName().get(Message.TRACE_HEADER);
      boolean valid =
          sent == null
              || (sent.type().equals("String") && sent.bytes().length() <= TRACE_BYTES_MAX);
      if (!valid || sentSystem.byName().size() > (sent == null ? 0 : 1)) {
        throw INVALID_PARAMETER_VALUE.because(
            "The only system attribute of a send is AWSTraceHeader, a String of up to %d bytes."
                .formatted(TRACE_BYTES_MAX));
      }
      return sent == null ? traceHeader : sent.bytes().text();
    }

    private static void putUnlessNull(Map<String, String> map, String key, String value) {
      if (value != null) {
        map.put(key, value);
      }
    }
  }

  /** A group id, deduplication id or attempt id; null when the parameter is absent. */
  static String id(Parameters parameters, String name) {
    var id = parameters.text(name);
    if (id != null
        && (id.isEmpty()
            || id.length() > ID_CHARS_MAX
            || id.chars().anyMatch(c -> c <= ' ' || c > '~'))) {
      throw INVALID_PARAMETER_VALUE.because(
          "%s must have 1 to 128 ASCII letters, digits and punctuation marks; got %s."
              .formatted(name, Texts.quoted(id)));
    }
    return id;
  }

  private static void respond(
      ActionCall call, SqsQueue queue, Batch<Checked> batch, List<Sent> outcomes) {
    int stored = 0;
    for (var sent : outcomes) {
      if (sent.obstacle() == Obstacle.NO_QUEUE) {
        throw ActionCall.noSuchQueue(queue.name());
      }
      stored += sent.obstacle() == null && !sent.duplicate() ? 1 : 0;
    }
    var result = call.result(256 * outcomes.size());
    batch.write(
        result,
        outcomes,
        sent -> sent.obstacle() == null ? null : refusal(call, queue, sent.obstacle()),
        (checked, sent) -> {
          result.text("MessageId", sent.id().toString());
          result.text("MD5OfMessageBody", checked.bodyMd5);
          result.text("MD5OfMessageAttributes", checked.attributesMd5);
          result.text("MD5OfMessageSystemAttributes", checked.systemMd5);
          if (queue.isFifo()) {
            result.text(
                "SequenceNumber",
                Message.sequenceNumber(
                    queue.options().unshiftedMicros(sent.atMicros()), sent.offset()));
          }
        });
    call.count(stored);
    call.respond(result);
  }

  private static SqsException refusal(ActionCall call, SqsQueue queue, Obstacle obstacle) {
    return switch (obstacle) {
      case NO_QUEUE -> ActionCall.noSuchQueue(queue.name());
      case PAUSED -> SERVICE_UNAVAILABLE.because("Sends to this queue are paused.");
      case FULL -> OVER_LIMIT.because("The queue holds as many messages as its maxSize allows.");
      case NO_ENCRYPTION_KEY ->
          SERVICE_UNAVAILABLE.because(
              "The queue is encrypted, and the broker has no encryption key.");
      case TOO_MANY_GROUPS -> {
        if (!Batch.isBatch(call.action)) {
          call.exchange.responseHeader(SqsHeaders.LIMIT, "message_groups");
        }
        yield OVER_LIMIT.because(
            "The plan allows %d message groups in all FIFO queues (max_message_groups)."
                .formatted(call.limit(SqsHeaders.MESSAGE_GROUPS_MAX)));
      }
    };
  }
}
