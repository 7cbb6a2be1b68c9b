package dev.queencell.broker.api.message;

import dev.queencell.api.json.JsonScan.Kind;
import dev.queencell.broker.api.http.IgnoredFields;
import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.api.http.Uuids;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.api.json.MessageHeaders;
import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.Transactions.Ack;
import dev.queencell.broker.engine.Transactions.Push;
import dev.queencell.broker.storage.Slice;
import dev.queencell.http.TraceContext;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Numbers;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Streaming parser for the push and acknowledgement items in a request body, including those of a
 * transaction. Payloads and ids are slices of the body, not copies. An invalid item causes a 400
 * with its path: {@code items[3].queue is missing}.
 */
final class ItemReader {
  private static final String[] PUSH_FIELDS = {
    "queue",
    "partition",
    "payload",
    "transactionId",
    "delaySeconds",
    "headers",
    "traceparent",
    "tracestate"
  };
  private static final String[] TRANSACTION_PUSH_FIELDS = {
    "queue",
    "partition",
    "payload",
    "transactionId",
    "data",
    "traceId",
    "skipDuplicate",
    "delaySeconds",
    "headers",
    "traceparent",
    "tracestate"
  };
  private static final String[] ACK_FIELDS = {
    "transactionId",
    "partitionId",
    "leaseId",
    "status",
    "error",
    "consumerGroup",
    "retriesPerMessage",
    "giveBack",
    "offset",
    "retryDelay",
    "postponeMs"
  };
  private static final int NUMBER_DIGITS_MAX = 18;
  private static final int REASON_CHARS_MAX = 4096;
  private static final Slice NO_PAYLOAD = Slice.utf8("{}");
  private static final Slice NO_ID = Slice.of(new byte[0]);

  final BodyScan scan;
  private final Slice producer;
  private final IgnoredFields ignored;
  private final Function<String, HttpProblem> headersRefusal = this::wrongHeaders;

  /** The list whose items have the field {@code type}, which the caller has read; or null. */
  private final String typedList;

  /** The trace context of pushed items that have none of their own; null for none. */
  private TraceContext requestTrace;

  private int pushes;

  /** The list that is being read, and the index in it; null outside of lists. */
  private String list;

  private int index;

  // Consecutive items mostly repeat their names: they share one string, which is checked once.
  private String lastQueue;
  private String lastPartition = PushItem.DEFAULT_PARTITION;
  private String lastPartitionId;
  private String lastLeaseId;

  /** The byte range of the last item's queue and partition; the end is 0 unless both came first. */
  private int lastNamesFrom;

  private int lastNamesTo;

  /** The last acknowledgement if its id came first, and the byte range of its other fields. */
  private Ack lastAck;

  private int lastAckRestFrom;
  private int lastAckRestTo;

  /**
   * Creates a reader at the start of a body, which must be a JSON object.
   *
   * @param mainField the field that the error names when the body is not an object
   * @param producer the authenticated producer, as UTF-8, or null; never taken from the body
   */
  ItemReader(byte[] body, String mainField, Slice producer, IgnoredFields ignored) {
    this.ignored = ignored;
    this.typedList = mainField.equals("operations") ? mainField : null;
    this.scan = new BodyScan(body);
    this.producer = producer;
    if (scan.kind() != Kind.OBJECT) {
      throw BodyScan.bad("expected an object with the field " + mainField);
    }
  }

  /** Gives pushed items the trace context of the request, which may be null. */
  ItemReader tracedBy(TraceContext trace) {
    requestTrace = trace;
    return this;
  }

  /** Reads a field that is an array of objects. */
  <T> List<T> list(String field, int itemsMax, Supplier<T> item) {
    if (scan.kind() != Kind.ARRAY) {
      throw wrong(field, "must be an array");
    }
    var outerList = list;
    int outerIndex = index;
    list = path(field);
    var items = new ArrayList<T>();
    scan.open();
    for (index = 0; scan.nextElement(); index++) {
      if (scan.kind() != Kind.OBJECT) {
        throw BodyScan.bad("%s[%d] must be an object".formatted(list, index));
      }
      if (index == itemsMax) {
        throw BodyScan.bad(list + " holds more than " + itemsMax + " elements");
      }
      items.add(item.get());
    }
    list = outerList;
    index = outerIndex;
    return items;
  }

  /** Skips an unknown field, and records it as ignored. */
  void skipUnknown() {
    if (list != null && list.equals(typedList) && scan.unknownName().equals("type")) {
      scan.skip();
    } else {
      ignored.skip(list == null ? "" : list + "[].", scan);
    }
  }

  /** Reads an item of a push. */
  PushItem pushItem() {
    return push(false).item();
  }

  /** Reads a push of a transaction, whose payload may be called {@code data} or be left out. */
  Push transactionPush() {
    return push(true);
  }

  private Push push(boolean inTransaction) {
    var fields = inTransaction ? TRANSACTION_PUSH_FIELDS : PUSH_FIELDS;
    String queue = null;
    var partition = PushItem.DEFAULT_PARTITION;
    Slice transactionId = null;
    Slice payload = null;
    Slice data = inTransaction ? NO_PAYLOAD : null;
    UUID traceId = null;
    boolean skipDuplicate = false;
    int delaySeconds = 0;
    Slice headers = null;
    Slice traceparent = null;
    Slice tracestate = null;
    scan.open();
    int from = scan.mark();
    // The items of a batch mostly begin with the same names.
    boolean repeated = lastNamesTo > 0 && scan.skipRepeated(lastNamesFrom, lastNamesTo);
    if (repeated) {
      queue = lastQueue;
      partition = lastPartition;
    }
    int namesTo = repeated ? scan.mark() : 0;
    boolean onlyNames = true;
    for (var field = scan.nextField(fields); field != null; field = scan.nextField(fields)) {
      switch (field) {
        case "queue" ->
            queue = inTransaction ? nameOr(null, field, lastQueue) : name(field, lastQueue);
        case "partition" -> partition = nameOr(PushItem.DEFAULT_PARTITION, field, lastPartition);
        case "transactionId" -> transactionId = newId(field);
        case "payload" -> payload = scan.raw();
        case "data" -> data = scan.raw();
        case "traceId" -> traceId = uuid(field);
        case "skipDuplicate" -> skipDuplicate = flag(field);
        case "delaySeconds" -> delaySeconds = delaySeconds(field);
        case "headers" -> headers = scan.raw();
        case "traceparent" -> traceparent = scan.raw();
        case "tracestate" -> tracestate = scan.raw();
        default -> skipUnknown();
      }
      if (field.equals("queue") || field.equals("partition")) {
        namesTo = onlyNames ? scan.mark() : 0;
      } else {
        onlyNames = false;
      }
    }
    if (queue == null) {
      throw wrong("queue", inTransaction ? "is missing or empty" : "is missing");
    }
    lastNamesFrom = from;
    lastNamesTo = namesTo;
    lastQueue = queue;
    lastPartition = partition;
    payload = checkedPayload(payload == null ? data : payload);
    return new Push(
        new PushItem(
            queue,
            partition,
            transactionId,
            producer,
            payload,
            null,
            delaySeconds,
            MessageHeaders.of(
                headers, traceparent, tracestate, nextRequestTrace(), headersRefusal)),
        traceId,
        /* wasEncrypted= */ false,
        skipDuplicate);
  }

  private TraceContext nextRequestTrace() {
    if (requestTrace != null && pushes++ == TraceContext.ITEMS_WITH_STATE_MAX) {
      requestTrace = requestTrace.withoutState();
    }
    return requestTrace;
  }

  private HttpProblem wrongHeaders(String problem) {
    return wrong("headers", problem);
  }

  private Slice checkedPayload(Slice payload) {
    if (payload == null) {
      throw wrong("payload", "is missing");
    }
    if (payload.length() > Limits.MESSAGE_BYTES_MAX) {
      throw wrong(
          "payload",
          "is %d bytes long; the limit is %d bytes"
              .formatted(payload.length(), Limits.MESSAGE_BYTES_MAX));
    }
    return payload;
  }

  /** Reads an acknowledgement together with its consumer group. */
  Ack ack() {
    var transactionId = NO_ID;
    var status = AckStatus.COMPLETED;
    var group = PopRequest.QUEUE_MODE;
    String partitionId = null;
    String leaseId = null;
    String error = null;
    boolean perMessage = false;
    boolean givenBack = false;
    long offset = -1;
    int retryDelayMs = -1;
    Slice postponement = null;
    scan.open();
    var field = scan.nextField(ACK_FIELDS);
    boolean idFirst = "transactionId".equals(field);
    int restFrom = 0;
    if (idFirst) {
      transactionId = id(field);
      // The items of a batch mostly differ in their ids alone.
      if (lastAck != null && scan.skipRepeated(lastAckRestFrom, lastAckRestTo)) {
        return lastAckFor(transactionId);
      }
      restFrom = scan.mark();
      field = scan.nextField(ACK_FIELDS);
    }
    for (; field != null; field = scan.nextField(ACK_FIELDS)) {
      switch (field) {
        case "transactionId" -> {
          transactionId = id(field);
          idFirst = false;
        }
        case "partitionId" -> partitionId = textOrNull(field, lastPartitionId);
        case "leaseId" -> leaseId = textOrNull(field, lastLeaseId);
        case "status" -> status = AckStatus.of(textOrNull(field, "completed"));
        case "error" -> error = reason();
        case "retriesPerMessage" -> perMessage = scan.raw().text().equals("true");
        case "giveBack" -> givenBack = scan.raw().text().equals("true");
        case "offset" -> offset = wholeNumber(scan.raw());
        case "retryDelay" -> retryDelayMs = millis(scan.raw());
        case "postponeMs" -> postponement = scan.raw();
        case "consumerGroup" -> group = group(field);
        default -> skipUnknown();
      }
    }
    int postponeMs = postponement == null ? -1 : postponeMs(postponement, status);
    status = givenBack ? status.givenBack() : status;
    status = postponeMs >= 0 ? status.postponed() : status;
    lastPartitionId = partitionId == null ? "" : partitionId;
    lastLeaseId = leaseId;
    var ack =
        new Ack(
            group,
            new AckItem(
                transactionId,
                lastPartitionId,
                status,
                leaseId,
                error,
                perMessage,
                offset,
                status == AckStatus.POSTPONE ? postponeMs : retryDelayMs,
                /* call= */ null));
    lastAck = idFirst ? ack : null;
    lastAckRestFrom = restFrom;
    lastAckRestTo = scan.mark();
    return ack;
  }

  /**
   * Acknowledgements tolerate any field, so a value that is not a whole number counts as absent:
   * -1.
   */
  private static long wholeNumber(Slice text) {
    long number = text.length() > NUMBER_DIGITS_MAX ? -1 : 0;
    for (int i = 0; i < text.length() && number >= 0; i++) {
      int digit = text.array()[text.offset() + i] - '0';
      number = digit < 0 || digit > 9 ? -1 : 10 * number + digit;
    }
    return number;
  }

  private static int millis(Slice text) {
    return Math.clamp(wholeNumber(text), -1, Integer.MAX_VALUE);
  }

  /**
   * The wait of a postponement; -1 for none. Beside {@code retry} any number from 0 postpones,
   * rounded up. A typed client sends 0 for a field that is not set, so beside another status only a
   * positive whole number does.
   */
  private static int postponeMs(Slice text, AckStatus status) {
    if (status == AckStatus.RETRY) {
      double millis = Numbers.parseDecimal(text.text()).orElse(-1);
      return millis < 0 ? -1 : (int) Math.ceil(millis);
    }
    int millis = millis(text);
    return millis > 0 ? millis : -1;
  }

  private Ack lastAckFor(Slice transactionId) {
    var last = lastAck.item();
    return new Ack(
        lastAck.group(),
        new AckItem(
            transactionId,
            last.partitionId(),
            last.status(),
            last.leaseId(),
            last.error(),
            last.retriesPerMessage(),
            last.offset(),
            last.retryDelayMs(),
            /* call= */ null));
  }

  /**
   * Reads a consumer's error message. It is only informational, so it never fails the request: a
   * non-string value is kept as its JSON text, and a long one is truncated.
   */
  private String reason() {
    if (scan.skipNull()) {
      return null;
    }
    if (scan.kind() == Kind.STRING) {
      return Utf8.storable(abridged(scan.text(null)), REASON_CHARS_MAX);
    }
    var json = scan.raw();
    // A character has at most four bytes, so one that is split here lies beyond the limit.
    int length = Math.min(json.length(), 4 * REASON_CHARS_MAX);
    return Utf8.storable(new Slice(json.array(), json.offset(), length).text(), REASON_CHARS_MAX);
  }

  /** A long error loses its middle, since a Python traceback names the exception at its end. */
  private static String abridged(String error) {
    if (error.length() <= REASON_CHARS_MAX) {
      return error;
    }
    int half = REASON_CHARS_MAX / 2;
    return error.substring(0, half - 1) + "…" + error.substring(error.length() - half);
  }

  /** Reads a group's name; none means the queue mode. */
  String group(String field) {
    var group = textOrNull(field, null);
    if (group == null || group.isEmpty()) {
      return PopRequest.QUEUE_MODE;
    }
    refuse(field, Names.textProblemOf(group));
    return group;
  }

  private String name(String field, String guess) {
    expectString(field);
    return checkedName(field, scan.text(guess), guess);
  }

  private String nameOr(String absent, String field, String guess) {
    var name = textOrNull(field, guess);
    return name == null || name.isEmpty() ? absent : checkedName(field, name, guess);
  }

  private String checkedName(String field, String name, String checkedBefore) {
    if (!name.equals(checkedBefore)) {
      refuse(field, Names.problemOf(name));
    }
    return name;
  }

  /**
   * Reads an id; null when it is absent or empty, since an empty id could never be acknowledged.
   */
  private Slice newId(String field) {
    var id = id(field);
    if (id.length() > Limits.TRANSACTION_ID_BYTES_MAX) {
      throw wrong(
          field,
          "is %d UTF-8 bytes long; the limit is %d bytes"
              .formatted(id.length(), Limits.TRANSACTION_ID_BYTES_MAX));
    }
    return id.length() == 0 ? null : id;
  }

  private Slice id(String field) {
    if (scan.skipNull()) {
      return NO_ID;
    }
    expectString(field);
    var id = scan.utf8();
    if (id == null) {
      throw wrong(field, "holds a lone surrogate, which no UTF-8 text can hold");
    }
    return id;
  }

  private UUID uuid(String field) {
    var text = textOrNull(field, null);
    if (text == null || text.isEmpty()) {
      return null;
    }
    var uuid = Uuids.parse(text);
    if (uuid == null) {
      throw wrong(field, "must be a UUID");
    }
    return uuid;
  }

  private boolean flag(String field) {
    return switch (scan.raw().text()) {
      case "true" -> true;
      case "false", "null" -> false;
      default -> throw wrong(field, "must be true or false");
    };
  }

  private int delaySeconds(String field) {
    var text = scan.skipNull() ? "0" : scan.raw().text();
    if (!text.matches("\\d{1,9}") || Integer.parseInt(text) > Limits.DELAY_SECONDS_MAX) {
      throw wrong(field, "must be a whole number from 0 to " + Limits.DELAY_SECONDS_MAX);
    }
    return Integer.parseInt(text);
  }

  private String textOrNull(String field, String guess) {
    if (scan.skipNull()) {
      return null;
    }
    expectString(field);
    return scan.text(guess);
  }

  private void expectString(String field) {
    if (scan.kind() != Kind.STRING) {
      throw wrong(field, "must be a string");
    }
  }

  private void refuse(String field, String problem) {
    if (problem != null) {
      throw wrong(field, problem);
    }
  }

  /** The 400 for an invalid field of the current item. */
  HttpProblem wrong(String field, String problem) {
    return BodyScan.bad(path(field) + " " + problem);
  }

  private String path(String field) {
    return list == null ? field : list + "[" + index + "]." + field;
  }
}
