package dev.queencell.broker.features.timers;

import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.maintenance.Switches;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.features.entries.DueEntries;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.transaction.ParticipantContext;
import dev.queencell.broker.writer.transaction.TransactionParticipant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Fires the due timers (scheduled messages) of one tenant, in order of due time. One commit appends
 * a timer's message and deletes the timer, or stores a cron schedule's next run, so that a crash
 * neither loses nor duplicates the message. A timer that was cancelled or replaced since it was
 * read is left unchanged.
 *
 * <p>A one-shot timer's message was already accepted and billed, so no limit refuses it, and it is
 * postponed while the broker lacks memory. A timer whose payload can't be decoded is retried, and
 * finally becomes a dead letter. A schedule's run counts as a new push: whatever would refuse a
 * push skips the run.
 */
public final class Firing implements TransactionParticipant {
  private static final int ATTEMPTS_MAX = 5;

  /** Doubles with each attempt. */
  private static final long RETRY_MICROS = 500_000;

  /** How long a timer is postponed when there is no memory for its queue or partition. */
  private static final long CAPACITY_WAIT_MICROS = 10_000_000;

  /** The uncompressed payload bytes of one tenant in one commit; the other timers stay due. */
  private static final long BATCH_BYTES = 2L * 1024 * 1024;

  /** How many groups the cause of a skipped run names. */
  private static final int GROUPS_NAMED_MAX = 3;

  /** Why a schedule's run was skipped, with the text for the schedule's {@code lastError}. */
  private record Skipped(Skip reason, String cause) {}

  private final UUID tenant;
  private final FiringCounts counts;
  private final List<DueTimer> timers = new ArrayList<>();
  private final boolean hasSchedules;
  private long bytes;
  private int postponed;

  /** The tenant's totals with what {@link #apply} has done so far; null without schedules. */
  private ScheduleTotals totals;

  /**
   * @param entries at least one, with their values
   */
  Firing(List<Entry> entries, long wallMicros, PayloadCipher cipher, FiringCounts counts) {
    this.tenant = entries.getFirst().key().tenant();
    this.counts = counts;
    for (int i = 0; i < entries.size() && bytes < BATCH_BYTES; i++) {
      timers.add(DueTimer.of(entries.get(i), wallMicros, cipher));
      bytes += timers.getLast().message().contentBytes();
    }
    hasSchedules = timers.stream().anyMatch(due -> due.runs() != null);
  }

  /** Starts the thread that finds due timers and schedules, and fires each tenant's. */
  public static DueEntries start(
      WriterCalls calls,
      PayloadCipher cipher,
      Maintenance maintenance,
      Meters meters,
      SkippingSchedules skipping) {
    var counts = new FiringCounts(meters, skipping);
    var due =
        new DueEntries(
            calls,
            EntryKey.Kind.TIMER,
            () -> !maintenance.known() || maintenance.paused(Switches.Kind.TIMERS_FIRE),
            entries -> new Firing(entries, Times.micros(calls.term().wallTime()), cipher, counts));

    meters.gauge(
        "queencell.timers.lag.seconds",
        "How long the oldest due timer has waited",
        due::lagSeconds);
    return due;
  }

  @Override
  public List<EntryKey> keys() {
    var own = timers.stream().map(due -> due.entry().key());
    return (hasSchedules ? Stream.concat(own, Stream.of(ScheduleTotals.key(tenant))) : own)
        .toList();
  }

  @Override
  public void partitions(BiConsumer<String, String> named, Consumer<PartitionId> numbered) {
    for (var due : timers) {
      named.accept(due.message().queue(), due.message().partition());
      var last = due.runs() == null ? null : due.timer().schedule().lastRun();
      if (last != null) {
        named.accept(due.message().queue(), last.partition());
      }
    }
  }

  @Override
  public long bytes() {
    return bytes;
  }

  @Override
  public boolean isReady(ParticipantContext context) {
    return context.areKnown(timers.stream().map(DueTimer::message).toList());
  }

  @Override
  public void apply(ParticipantContext context) {
    totals = hasSchedules ? ScheduleTotals.read(context, tenant) : null;
    for (var due : timers) {
      if (!context.isCurrent(due.entry()) || postpones(context, due)) {
        continue;
      }
      if (due.runs() == null) {
        fire(context, due);
      } else if (context.hasQueue(due.message().queue())) {
        run(context, due);
      } else {
        removeSchedule(context, due);
      }
    }
    if (hasSchedules) {
      totals.store(context, tenant);
    }
  }

  /** Stores another due time for a timer whose time has not come, after a step of the clock. */
  private static boolean postpones(ParticipantContext context, DueTimer due) {
    var entry = due.entry();
    var timer = due.timer();
    if (due.runs() == null) {
      long dueAt = entry.dueOn(context.timeline());
      if (dueAt <= context.nowMicros()) {
        return false;
      }
      context.put(entry.key(), dueAt, entry.attributes(), entry.value());
    } else {
      var schedule = timer.schedule().following(entry.key(), context.wallMicros());
      if (schedule.equals(timer.schedule()) && due.isRunDue(context.wallMicros())) {
        return false;
      }
      store(
          context,
          entry,
          timer.setAgain(entry.key(), schedule, timer.messageId(), timer.lastError()));
    }
    return true;
  }

  private static void store(ParticipantContext context, Entry entry, PendingTimer timer) {
    context.put(
        entry.key(), timer.dueMicros(context.timeline()), timer.attributes(), entry.value());
  }

  private void fire(ParticipantContext context, DueTimer due) {
    var key = due.entry().key();
    if (!context.hasCapacityFor(due.message())) {
      // A microsecond apart, so that the timers keep their order.
      long retryAt = context.nowMicros() + CAPACITY_WAIT_MICROS + postponed++;
      context.put(key, retryAt, due.entry().attributes(), due.entry().value());
      return;
    }
    var problem = due.problem(context);
    if (problem == null) {
      context.remove(key);
      context.append(due.toStore(context));
      counts.fired.increment();
      return;
    }
    var timer = due.timer().failed(problem);
    counts.failed.increment();
    if (timer.attempts() < ATTEMPTS_MAX) {
      long retryAt = context.nowMicros() + (RETRY_MICROS << due.timer().attempts());
      context.put(key, retryAt, timer.attributes(), due.entry().value());
    } else {
      context.remove(key);
      context.deadLetter(due.toStore(context), problem, timer.attempts());
    }
  }

  private void run(ParticipantContext context, DueTimer due) {
    var schedule = due.timer().schedule();
    var skip = skip(context, due);
    counts.skips.get(Skip.MISSED).add(due.runs().missed());
    if (skip == null) {
      long offset = context.append(due.toStore(context));
      var run = new Schedule.LastRun(due.timer().partition(), offset, context.nowMicros());
      schedule = schedule.ran(due.runs(), run);
      totals = totals.plus(0, 1);
      counts.runs.increment();
    } else {
      schedule = schedule.left(due.runs(), skip.reason);
      counts.skips.get(skip.reason).increment();
      counts.skipping.note(tenant, schedule, context.nowMicros());
    }
    if (schedule.plannedSeconds() == Cron.NEVER) {
      removeSchedule(context, due);
    } else {
      var key = due.entry().key();
      var timer =
          due.timer()
              .setAgain(
                  key,
                  schedule.following(key, context.wallMicros()),
                  context.mintId(),
                  skip == null ? null : skip.cause);
      store(context, due.entry(), timer);
    }
  }

  /** Why a schedule's latest due run is skipped; null when it pushes a message. */
  private Skipped skip(ParticipantContext context, DueTimer due) {
    var queue = due.message().queue();
    var schedule = due.timer().schedule();
    var last = schedule.rule().skipsOverlap() ? schedule.lastRun() : null;
    if (due.runs().tooLate()) {
      return new Skipped(Skip.MISSED, "the run was more than 60 s late");
    } else if (totals.blocked() || context.isStorageFull()) {
      return new Skipped(Skip.BLOCKED, "the cluster's status, quota or plan allows no pushes");
    } else if (context.isDiskFull()) {
      return new Skipped(Skip.BLOCKED, "the cell's disk is full");
    } else if (!context.hasCapacityFor(due.message())) {
      return new Skipped(Skip.BLOCKED, "the broker has no memory for a new partition");
    } else if (due.problem(context) != null) {
      return new Skipped(Skip.FAILED, due.problem(context));
    } else if (context.isPaused(queue)) {
      return new Skipped(Skip.QUEUE_PAUSED, "pushes to the queue are paused");
    }
    var awaited =
        last == null
            ? null
            : context.awaitedGroups(queue, last.partition(), last.offset(), last.atMicros());
    if (awaited != null) {
      return new Skipped(Skip.OVERLAP, overlapCause(awaited));
    }
    return context.isFull(queue)
        ? new Skipped(Skip.QUEUE_FULL, "the queue has reached its maxSize")
        : null;
  }

  private static String overlapCause(List<String> groups) {
    if (groups.isEmpty()) {
      return "no consumer group has read the previous run";
    }
    int named = Math.min(groups.size(), GROUPS_NAMED_MAX);
    return "the previous run has not been completed by the consumer "
        + (named == 1 ? "group " : "groups ")
        + String.join(", ", groups.subList(0, named))
        + (named < groups.size() ? " and %d more".formatted(groups.size() - named) : "");
  }

  private void removeSchedule(ParticipantContext context, DueTimer due) {
    context.remove(due.entry().key());
    totals = totals.plus(-1, 0);
  }
}
