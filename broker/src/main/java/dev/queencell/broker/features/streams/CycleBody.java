package dev.queencell.broker.features.streams;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Refusal;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.engine.AckStatus;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.StreamAck;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The parsed request for one step (cycle) of a stream processor: state changes, output messages and
 * the acknowledgement of its input.
 *
 * @param ack null acknowledges nothing
 * @param problem why the request is invalid regardless of the stored state; or null
 */
record CycleBody(
    StateAddress address,
    List<Change> changes,
    List<PushItem> pushes,
    StreamAck ack,
    String problem) {
  private static final int VALUE_BYTES_MAX = 1024 * 1024;
  private static final Slice EMPTY = Slice.utf8("{}");

  /** Includes an upsert's {@code value}, for clients that send all operations in one shape. */
  private static final List<String> DELETE_FIELDS = List.of("type", "key", "value");

  /**
   * An upsert or deletion of one key of a stream's state.
   *
   * @param value null removes the key
   */
  record Change(EntryKey key, Slice value, long ripeAtMicros) {}

  static CycleBody read(StateAddress address, Slice producer, Fields fields) {

    var changes = new ArrayList<Change>();
    String problem = null;
    for (var op : fields.objects("state_ops", Limits.TRANSACTION_OPERATIONS_MAX)) {
      switch (op.textOr("", "type", Limits.NAME_BYTES_MAX)) {
        case "upsert" -> {
          var value = json(op, "value", VALUE_BYTES_MAX);
          changes.add(new Change(key(address, op), value, ripeAtMicros(value)));
        }
        case "delete" ->
            changes.add(new Change(key(address, op.only(DELETE_FIELDS)), null, Entry.NEVER));
        default -> problem = op.place("type") + " must be upsert or delete";
      }
    }
    var pushes = new ArrayList<PushItem>();
    for (var item : fields.objects("push_items", Limits.TRANSACTION_OPERATIONS_MAX)) {
      if (isGiven(item, "queue")) {
        pushes.add(push(item, producer));
      } else if (item.raw("payload") != null || item.raw("data") != null) {
        // The query's sink is no default: a proxy checks its limits by the queues in the body.
        problem = item.place("queue") + " is missing; each output names its queue";
      }
    }
    return new CycleBody(
        address, changes, pushes, fields.has("ack") ? ack(address, fields) : null, problem);
  }

  private static EntryKey key(StateAddress address, Fields op) {
    return address.entryKey(op.require("key").textOr("", "key", StateAddress.KEY_BYTES_MAX));
  }

  /**
   * The value's {@code windowEnd}, which {@code ripe_at_or_before} selects by. It is read here,
   * since the stored value may be encrypted.
   */
  private static long ripeAtMicros(Slice value) {
    var scan = new BodyScan(value);
    BigDecimal end = null;
    if (scan.kind() == BodyScan.Kind.OBJECT) {
      scan.open();
      for (var field = scan.nextField("windowEnd");
          field != null;
          field = scan.nextField("windowEnd")) {
        var raw = scan.raw();
        end = field.equals("windowEnd") ? Fields.numberOf(raw) : end;
      }
    }
    return end == null ? Entry.NEVER : StateAddress.micros(end);
  }

  private static PushItem push(Fields item, Slice producer) {
    return new PushItem(
        item.name("queue"),
        isGiven(item, "partition") ? item.name("partition") : PushItem.DEFAULT_PARTITION,
        transactionId(item),
        producer,
        json(item, item.raw("payload") == null ? "data" : "payload", Limits.MESSAGE_BYTES_MAX),
        isGiven(item, "messageId") ? StateAddress.uuid(item, "messageId") : null,
        0,
        item.headers());
  }

  private static Slice transactionId(Fields item) {
    return isGiven(item, "transactionId")
        ? Slice.utf8(item.text("transactionId", Limits.TRANSACTION_ID_BYTES_MAX))
        : null;
  }

  private static StreamAck ack(StateAddress address, Fields cycle) {
    var ack = cycle.object("ack");
    int all = Integer.MAX_VALUE;
    // Clients send the count also where the whole lease is released.
    var _ = ack.raw("count");
    return new StreamAck(
        address.partitionId(),
        group(cycle),
        ack.textOr("", "leaseId", Limits.NAME_BYTES_MAX),
        transactionId(ack),
        AckStatus.of(ack.textOr(null, "status", Limits.NAME_BYTES_MAX)) == AckStatus.COMPLETED,
        cycle.flagOr(true, "release_lease") ? all : (int) ack.clampedOr(1, "count", 0, all));
  }

  static String group(Fields request) {
    return isGiven(request, "consumer_group")
        ? request.text("consumer_group", Limits.NAME_BYTES_MAX)
        : PopRequest.QUEUE_MODE;
  }

  private static Slice json(Fields fields, String name, int bytesMax) {
    var value = Objects.requireNonNullElse(fields.raw(name), EMPTY);
    if (value.length() > bytesMax) {
      throw Refusal.tooLarge(fields.place(name), value.length(), bytesMax).problem;
    }
    return value;
  }

  private static boolean isGiven(Fields fields, String name) {
    return !fields.textOr("", name, Integer.MAX_VALUE).isEmpty();
  }
}
