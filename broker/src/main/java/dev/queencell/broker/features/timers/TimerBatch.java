package dev.queencell.broker.features.timers;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.IgnoredFields;
import dev.queencell.broker.api.http.Refusal;
import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.features.timers.TimerOperation.Cancel;
import dev.queencell.broker.features.timers.TimerOperation.Put;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/**
 * The operations that set or cancel timers (scheduled messages) in one request or transaction. It
 * parses and validates them, applies them atomically on the broker's single writer thread, and
 * produces their results.
 */
public final class TimerBatch implements TransactionParticipant {
  /** How far a negative delay puts a timer ahead of the others, which may be other tenants'. */
  private static final long OVERTAKES_MICROS_MAX = 10_000_000;

  private final UUID tenant;
  private final String producer;
  private final int schedulesMax;
  private final List<TimerOperation> operations = new ArrayList<>();

  /** For each operation: its fields that have no effect. */
  private final List<List<String>> ignored = new ArrayList<>();

  /** For each operation: the timer that was pending before; null for none. */
  private final PendingTimer[] before;

  /** For each operation: the schedule that it stores; null for none. */
  private final Schedule[] schedules;

  private final PendingTimer[] after;

  /** By how much the batch changes the number of its tenant's schedules. */
  private int moreSchedules;

  private Refusal refusal;
  private Timeline timeline;

  /**
   * Parses and validates all operations.
   *
   * @param producer the authenticated producer; null for none
   * @param schedulesMax how many schedules the tenant may have
   */
  public TimerBatch(
      UUID tenant, Grants grants, Slice producer, int schedulesMax, List<Fields> requested) {
    this.tenant = tenant;
    this.schedulesMax = schedulesMax;
    this.producer = producer == null ? null : producer.text();
    var named = new HashSet<EntryKey>();
    for (var fields : requested) {
      operations.add(TimerOperation.read(tenant, fields));
      ignored.add(IgnoredFields.shown(fields.unread()));
      var key = operations.getLast().key();
      grants.requireTimer(key.space(), key.key(), true);
      if (!named.add(key)) {
        throw fields.wrong("timerKey", "appears twice; a request may use each timer only once");
      }
    }
    before = new PendingTimer[requested.size()];
    schedules = new Schedule[requested.size()];
    after = new PendingTimer[requested.size()];
  }

  /** Whether any operation sets a timer. */
  public boolean schedules() {
    return operations.stream().anyMatch(Put.class::isInstance);
  }

  @Override
  public boolean grows() {
    return schedules();
  }

  /** Applications set their schedules at every start, also while their storage is full. */
  @Override
  public boolean needsQuota(ParticipantContext context) {
    return operations.stream().anyMatch(one -> one instanceof Put put && !repeats(context, put));
  }

  /** Whether a schedule is set as it is. Its payload is not in memory, so only sizes compare. */
  private static boolean repeats(ParticipantContext context, Put put) {
    var entry = context.entry(put.key());
    var timer = entry == null ? null : PendingTimer.of(entry);
    if (timer == null || timer.schedule() == null) {
      return false;
    }
    var headers = put.headers();
    int payloadBytes = put.payload().length;
    if (timer.sealed()) {
      headers = headers == null ? null : Slice.of(context.sealed(headers));
      payloadBytes = context.sealed(Slice.of(put.payload())).length;
    }
    int formerHeaderBytes = timer.headers() == null ? 0 : Slice.utf8(timer.headers()).length();
    return timer.schedule().rule().equals(put.rule())
        && timer.partition().equals(put.partition())
        && timer.txn().equals(put.txn())
        && payloadBytes <= entry.valueBytes()
        && (headers == null || headers.length() <= formerHeaderBytes);
  }

  @Override
  public List<EntryKey> keys() {
    var own = operations.stream().map(TimerOperation::key);
    return operations.isEmpty()
        ? List.of()
        : Stream.concat(own, Stream.of(ScheduleTotals.key(tenant))).toList();
  }

  @Override
  public List<Destination> destinations() {
    return operations.stream()
        .filter(Put.class::isInstance)
        .map(Put.class::cast)
        .map(put -> new Destination(put.key().space(), put.partition()))
        .toList();
  }

  @Override
  public long bytes() {
    return operations.stream()
        .mapToLong(one -> one instanceof Put put ? put.contentBytes() : 0)
        .sum();
  }

  @Override
  public boolean decide(ParticipantContext context) {
    refusal = null;
    moreSchedules = 0;
    for (int i = 0; i < before.length && refusal == null; i++) {
      var entry = context.entry(operations.get(i).key());
      before[i] = entry == null ? null : PendingTimer.of(entry);
      var former = before[i] == null ? null : before[i].schedule();
      if (operations.get(i) instanceof Put put) {
        schedules[i] =
            put.rule() == null
                ? null
                : Schedule.of(put.rule(), former, context.wallMicros(), put.delayMs());
        refusal = refusal(context, put, schedules[i]);
      }
      moreSchedules += (schedules[i] == null ? 0 : 1) - (former == null ? 0 : 1);
    }
    if (refusal == null
        && moreSchedules > 0
        && ScheduleTotals.read(context, tenant).schedules() + moreSchedules > schedulesMax) {
      refusal =
          new Refusal(
              403,
              "quota_exceeded",
              "schedule limit reached (%d schedules); replace a schedule that exists, or cancel one"
                  .formatted(schedulesMax));
    }
    if (refusal == null) {
      var queues =
          operations.stream()
              .filter(one -> one instanceof Put put && put.rule() != null)
              .map(one -> one.key().space());
      context.requireCapacity(queues.distinct().toList(), List.of());
    }
    return refusal == null;
  }

  private static Refusal refusal(ParticipantContext context, Put put, Schedule schedule) {
    if (schedule != null && schedule.plannedSeconds() == Cron.NEVER) {
      var text = "cron '%s' never matches".formatted(put.rule().cron().expression());
      return new Refusal(new HttpProblem(400, text, "timers_bad_request").about("cron"));
    }
    String problem = null;
    if (context.isEncrypted(put.key().space())) {
      problem =
          put.encrypted()
              ? "encrypted can't be true: the broker encrypts this queue itself"
              : context.refusal(put.key().space());
    }
    return problem == null ? null : new Refusal(400, "timers_bad_request", problem);
  }

  /** Why the batch has rolled back its transaction; null when it has not. */
  public Refusal refusal() {
    return refusal;
  }

  @Override
  public void apply(ParticipantContext context) {
    timeline = context.timeline();
    for (int i = 0; i < before.length; i++) {
      switch (operations.get(i)) {
        case Cancel cancel -> context.remove(cancel.key());
        case Put put -> after[i] = put(context, put, i);
      }
    }
    if (!operations.isEmpty()) {
      var totals = ScheduleTotals.read(context, tenant).plus(moreSchedules, 0);
      // A proxy refuses a blocked tenant's scheduling, so this tenant is not blocked.
      totals.withBlocked(totals.blocked() && !schedules()).store(context, tenant);
    }
  }

  private PendingTimer put(ParticipantContext context, Put put, int index) {
    var schedule = schedules[index];
    if (schedule != null) {
      schedule = schedule.following(put.key(), context.wallMicros());
      context.createQueue(put.key().space());
    }
    boolean seals = context.isEncrypted(put.key().space());
    var headers = put.headers();
    if (seals && headers != null) {
      headers = Slice.of(context.sealed(headers));
    }
    // A microsecond apart, so that timers of one call and one delay fire in their order.
    long nowMicros = context.nowMicros() + index;
    var timer =
        new PendingTimer(
            put.partition(),
            put.txn(),
            keepsNextRun(index) ? before[index].messageId() : context.mintId(),
            schedule == null
                ? context.wallMicros() + index + put.delayMs() * 1_000
                : schedule.deliverAtMicros(put.key()),
            put.payloadZstd(),
            put.encrypted(),
            seals,
            producer,
            0,
            schedule == null || before[index] == null ? null : before[index].lastError(),
            headers == null ? null : headers.text(),
            schedule);
    var payload = seals ? context.sealed(Slice.of(put.payload())) : put.payload();
    long dueAt = Math.max(timer.dueMicros(timeline), nowMicros - OVERTAKES_MICROS_MAX);
    context.put(put.key(), dueAt, timer.attributes(), payload);
    return timer;
  }

  private boolean keepsNextRun(int index) {
    var former = before[index] == null ? null : before[index].schedule();
    return former != null
        && schedules[index] != null
        && former.plannedSeconds() == schedules[index].plannedSeconds();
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
    ignored.get(index).forEach(name -> result.withArrayProperty(IgnoredFields.FIELD).add(name));
    if (operation instanceof Put put && put.rule() != null) {
      CronSyntax.warning(put.rule().cron()).ifPresent(text -> result.put("warning", text));
    }
    return switch (operation) {
      case Cancel cancel when !wasPending ->
          result.put("ok", false).put("status", "absent").put("txn", cancel.txn());
      case Cancel _ -> done(result, "cancelled", before[index]);
      case Put _ -> done(result, wasPending ? "rescheduled" : "scheduled", after[index]);
    };
  }

  private ObjectNode done(ObjectNode result, String status, PendingTimer timer) {
    return timer.describe(result.put("ok", true).put("status", status), timeline);
  }
}
