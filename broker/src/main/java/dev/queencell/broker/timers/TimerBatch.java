package dev.queencell.broker.timers;

import dev.queencell.broker.entries.Refusal;
import dev.queencell.broker.http.Fields;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.store.Slice;
import dev.queencell.broker.timers.TimerOperation.Cancel;
import dev.queencell.broker.timers.TimerOperation.Schedule;
import dev.queencell.broker.writer.Rider;
import dev.queencell.broker.writer.RiderContext;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import tools.jackson.databind.node.ObjectNode;

/** The timer operations of one call or transaction, from their fields to their results. */
public final class TimerBatch implements Rider {
  public static final int OPERATIONS_MAX = 256;

  /** How far a negative delay puts a timer ahead of the others, which may be other tenants'. */
  private static final long OVERTAKES_MICROS_MAX = 10_000_000;

  private final String producer;
  private final List<TimerOperation> operations = new ArrayList<>();

  /** For each operation: the timer that was pending before; null for none. */
  private final Entry[] before;

  private final PendingTimer[] scheduled;
  private Refusal refusal;

  /**
   * Reads and checks all operations.
   *
   * @param producer who schedules; null for nobody
   */
  public TimerBatch(UUID tenant, Slice producer, List<Fields> asked) {
    this.producer = producer == null ? null : producer.text();
    var named = new HashSet<EntryKey>();
    for (var fields : asked) {
      operations.add(TimerOperation.read(tenant, fields));
      if (!named.add(operations.getLast().key())) {
        throw fields.wrong("timerKey", "is named a second time; a call names a timer once");
      }
    }
    before = new Entry[asked.size()];
    scheduled = new PendingTimer[asked.size()];
  }

  /** Whether any operation is no cancel. */
  public boolean schedules() {
    return operations.stream().anyMatch(Schedule.class::isInstance);
  }

  @Override
  public boolean grows() {
    return schedules();
  }

  @Override
  public List<EntryKey> keys() {
    return operations.stream().map(TimerOperation::key).toList();
  }

  @Override
  public long bytes() {
    return operations.stream()
        .mapToLong(one -> one instanceof Schedule schedule ? schedule.contentBytes() : 0)
        .sum();
  }

  @Override
  public boolean decide(RiderContext context) {
    for (var operation : operations) {
      if (operation instanceof Schedule schedule && context.isEncrypted(schedule.key().space())) {
        var problem =
            schedule.encrypted()
                ? "encrypted can't be true: the broker encrypts this queue itself"
                : context.refusal(schedule.key().space());
        if (problem != null) {
          refusal = new Refusal(400, "timers_bad_request", problem);
          return false;
        }
      }
    }
    return true;
  }

  /** Why the batch has undone its transaction; null when it has not. */
  public Refusal refusal() {
    return refusal;
  }

  @Override
  public void apply(RiderContext context) {
    for (int i = 0; i < before.length; i++) {
      before[i] = context.entry(operations.get(i).key());
      switch (operations.get(i)) {
        case Cancel cancel -> context.remove(cancel.key());
        // A microsecond apart, so that timers of one call and one delay fire in their order.
        case Schedule schedule -> scheduled[i] = put(context, schedule, context.nowMicros() + i);
      }
    }
  }

  private PendingTimer put(RiderContext context, Schedule schedule, long nowMicros) {
    boolean seals = context.isEncrypted(schedule.key().space());
    var headers = schedule.headers();
    if (seals && headers != null) {
      headers = Slice.of(context.sealed(headers));
    }
    var timer =
        new PendingTimer(
            schedule.partition(),
            schedule.txn(),
            context.mintId(),
            nowMicros + schedule.delayMs() * 1_000,
            schedule.payloadZstd(),
            schedule.encrypted(),
            seals,
            producer,
            0,
            null,
            headers == null ? null : headers.text());
    var payload = seals ? context.sealed(Slice.of(schedule.payload())) : schedule.payload();
    long dueAt = Math.max(timer.deliverAtMicros(), nowMicros - OVERTAKES_MICROS_MAX);
    context.put(schedule.key(), dueAt, timer.attributes(), payload);
    return timer;
  }

  /** One result for each operation, after the batch was applied. */
  public List<ObjectNode> results() {
    return IntStream.range(0, before.length).mapToObj(this::result).toList();
  }

  private ObjectNode result(int index) {
    var operation = operations.get(index);
    boolean wasPending = before[index] != null;
    var result =
        Json.object().put("queue", operation.key().space()).put("timerKey", operation.key().key());
    return switch (operation) {
      case Cancel cancel when !wasPending ->
          result.put("ok", false).put("status", "absent").put("txn", cancel.txn());
      case Cancel _ -> done(result, "cancelled", PendingTimer.of(before[index]));
      case Schedule _ -> done(result, wasPending ? "rescheduled" : "scheduled", scheduled[index]);
    };
  }

  private static ObjectNode done(ObjectNode result, String status, PendingTimer timer) {
    return result
        .put("ok", true)
        .put("status", status)
        .put("txn", timer.txn())
        .put("messageId", timer.messageId().toString())
        .put("deliverAt", Times.text(timer.deliverAtMicros()));
  }
}
