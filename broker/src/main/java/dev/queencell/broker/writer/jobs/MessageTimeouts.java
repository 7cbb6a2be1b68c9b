package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.MessageLimits.Redrive;
import dev.queencell.broker.storage.ScatteredRead;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.clock.Wakeups;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.delivery.DeadLetterFiling;
import dev.queencell.broker.writer.delivery.LeaseExpiry;
import dev.queencell.broker.writer.delivery.Leases;
import dev.queencell.broker.writer.jobs.OpenMessage.State;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueMinutes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Does what falls due for open messages, in all cursors. A cursor's wakeup calls {@link
 * #handleDue}, which first handles the <em>deadlines</em> that have passed: leases expire, and
 * waiting messages become visible. Then it reads the content of one batch of messages: spent ones
 * to become dead letters, else long-waiting ones to be deferred, else stragglers to be copied.
 *
 * <p>A commit handles a bounded number of deadlines, so that a mass expiry delays no other tenant.
 * Cursors with more are <em>overdue</em>, and take turns in later commits without a wakeup.
 */
public final class MessageTimeouts {
  static final long STRAGGLER_MICROS = 300 * MessageCursor.MICROS; // Then it gets its copy.

  private final WriterClock clock;
  private final OpenCommit commit;
  private final ColdReader reader;
  private final Leases leases;
  private final QueueMinutes history;
  private final DeadLetterFiling deadLetters;

  private final ArrayDeque<MessageCursor> overdue = new ArrayDeque<>();

  /** The deadlines that the commit with the time {@link #deadlinesMicros} has handled. */
  private int deadlines;

  private long deadlinesMicros;

  public MessageTimeouts(
      WriterClock clock,
      OpenCommit commit,
      ColdReader reader,
      Leases leases,
      QueueMinutes history,
      DeadLetterFiling deadLetters) {
    this.clock = clock;
    this.commit = commit;
    this.reader = reader;
    this.leases = leases;
    this.history = history;
    this.deadLetters = deadLetters;
  }

  /** Sets a cursor's wakeup; those of one instant run in the order of their partitions' ids. */
  Wakeups.Wakeup<Runnable> wakeupAt(long micros, MessageCursor cursor, Runnable task) {
    return clock.at(clock.wakeupNanos(micros), cursor.partition.id, task);
  }

  /** When a cursor next needs a wakeup for a dead letter (0: now), a straggler or an old copy. */
  static long due(MessageCursor cursor) {
    if (cursor.awaitsRead || cursor.open.size() == 0) {
      return Long.MAX_VALUE;
    }
    return cursor.open.spent.isEmpty()
        ? Math.min(copyMicros(cursor, cursor.open.at(cursor.committed() + 1)), copyExpiry(cursor))
        : 0;
  }

  private static long copyMicros(MessageCursor cursor, OpenMessage message) {
    return message == null || !cursor.copiesStragglers()
        ? Long.MAX_VALUE
        : message.openedAtMicros + STRAGGLER_MICROS;
  }

  /** When the oldest straggler reaches the queue's maximum age. Retention expires no copies. */
  private static long copyExpiry(MessageCursor cursor) {
    var oldest =
        cursor.partition.queue.retention().allSeconds() == 0 ? null : cursor.open.after(-1);
    return oldest == null || oldest.copyBytes == 0
        ? Long.MAX_VALUE
        : cursor.expiryMicros(oldest.createdAtMicros);
  }

  private void passDeadlines(MessageCursor cursor, long now) {
    var message = cursor.open.nextDue();
    while (!cursor.overdue && message != null && message.dueMicros <= now) {
      if (!takesDeadline(now)) {
        if (overdue.isEmpty()) {
          commit.later(this::catchUp); // Otherwise it is scheduled already.
        }
        cursor.overdue = true;
        overdue.add(cursor);
        return;
      }
      deadlines++;
      if (message.isCut()) { // The proxy is to blame, so the expiry does not count.
        cursor.place(message, State.VISIBLE, null, 0);
      } else if (message.state() == State.LEASED) {
        expire(cursor, message);
      } else {
        cursor.show(message);
      }
      message = cursor.open.nextDue();
    }
  }

  /** Whether the open commit has room for another deadline; a new time means a new commit. */
  private boolean takesDeadline(long now) {
    if (now != deadlinesMicros) {
      deadlinesMicros = now;
      deadlines = 0;
    }
    return deadlines < OpenCommit.OPEN_MESSAGES_MAX;
  }

  /** Handles overdue deadlines. A cursor that fills the commit goes to the back of the line. */
  private void catchUp() {
    long now = commit.nowMicros();
    while (!overdue.isEmpty() && takesDeadline(now)) {
      var cursor = overdue.remove();
      boolean last = overdue.isEmpty();
      cursor.overdue = false;
      passDeadlines(cursor, now);
      cursor.settle();
      if (last) {
        // If the cursor is still overdue, passDeadlines() has scheduled the next round.
        return;
      }
    }
    commit.later(this::catchUp);
  }

  private void expire(MessageCursor cursor, OpenMessage message) {
    var options = cursor.options();
    boolean single = !cursor.singlesOut() || singleOutLease(cursor, message);
    var decision = LeaseExpiry.decide(options, single, message.failures, message.unanswered);
    history.leaseExpired(cursor.partition.queue);
    boolean comesAgain =
        !decision.givesUp() || (options.deadLetters() && deadLetters.isOverQuota(cursor));
    if (comesAgain) {
      message.failures = decision.retries();
      message.unanswered = decision.unanswered();
      message.alone |= cursor.singlesOut() && message.unanswered > 0;
    }
    // The message keeps its lease's id, since an SQS client may still use its receipt handle.
    cursor.place(
        message, comesAgain ? State.VISIBLE : State.SPENT, message.leaseId, message.dueMicros);
  }

  /**
   * Whether this message is to blame for an expired lease, because the lease holds no other. If it
   * holds several, in any partitions, the first call marks them all to come alone: they expire one
   * by one, and the last would seem to be the only one. In a queue where an expiry costs a retry,
   * even the only message left of a larger pop is not blamed, as it may never have run.
   */
  private boolean singleOutLease(MessageCursor cursor, OpenMessage message) {
    message.alone |= message.leaseSize > 1 && cursor.options().countsDeliveries();
    if (message.leaseSize == 1 || message.alone) {
      return message.leaseSize == 1;
    }
    var holders = new ArrayList<MessageCursor>();
    int held = 0;
    for (var other : leases.held(cursor.tenant(), message.leaseId)) {
      if (other instanceof MessageCursor perMessage && perMessage.singlesOut()) {
        holders.add(perMessage);
        held += perMessage.open.of(message.leaseId).size();
      }
    }
    if (held > 1) {
      for (var holder : holders) {
        for (var each : holder.open.of(message.leaseId)) {
          each.alone = true;
          holder.markRowDirty(each);
        }
      }
    }
    return held == 1;
  }

  void handleDue(MessageCursor cursor) {
    long now = commit.nowMicros();
    passDeadlines(cursor, now);
    while (copyExpiry(cursor) <= now) {
      cursor.close(cursor.open.after(-1));
    }
    if (cursor.awaitsRead) {
      return;
    }
    var due = new ArrayList<OpenMessage>();
    cursor.open.spent.stream().limit(ScatteredRead.MESSAGES_MAX).forEach(due::add);
    BiConsumer<OpenMessage, Segment> action =
        (message, content) -> giveUp(cursor, message, content);
    if (due.isEmpty() && cursor.defers() && cursor.defersFromMicros <= now) {
      action = (message, content) -> defer(cursor, message, content);
      cursor.open.waiting.descendingSet().stream()
          .takeWhile(message -> MessageCursor.waitsLong(message, now))
          .limit(ScatteredRead.MESSAGES_MAX)
          .sorted(Comparator.comparingLong(message -> message.offset))
          .forEach(due::add);
    }
    if (due.isEmpty()) {
      action = cursor::copy;
      var next = cursor.open.at(cursor.committed() + 1);
      while (copyMicros(cursor, next) <= now && due.size() < ScatteredRead.MESSAGES_MAX) {
        due.add(next);
        next = cursor.open.after(next.offset);
      }
    }
    if (!due.isEmpty()) {
      cursor.awaitsRead = true;
      var redrive = cursor.open.spent.isEmpty() ? null : DeadLetterFiling.policyOf(cursor);
      read(cursor, due, redrive, action, () -> cursor.awaitsRead = false);
    }
  }

  /**
   * Reads messages, runs an action on those still open, and closes those that were deleted. If the
   * action may redrive them, the dead-letter queue's partition is looked up first; else pass null.
   */
  private void read(
      MessageCursor cursor,
      List<OpenMessage> messages,
      Redrive redrive,
      BiConsumer<OpenMessage, Segment> action,
      Runnable then) {
    Consumer<List<Segment>> act =
        found -> {
          for (int i = 0; i < found.size(); i++) {
            var message = messages.get(i);
            // The message may have been closed or offloaded during the read.
            boolean isOpen = message.equals(cursor.open.at(message.offset));
            if (isOpen && found.get(i).count() == 0) {
              cursor.close(message);
            } else if (isOpen) {
              action.accept(message, found.get(i));
            }
          }
          then.run();
          cursor.settle();
        };
    reader.messages(
        cursor,
        messages.stream().map(message -> message.offset).toList(),
        found -> {
          if (!deadLetters.looksUpRedriveQueue(cursor, redrive, () -> act.accept(found))) {
            act.accept(found);
          }
        });
  }

  private void giveUp(MessageCursor cursor, OpenMessage message, Segment content) {
    if (message.state() != State.SPENT) { // An acknowledgement or a seek came during the read.
      return;
    }
    if (cursor.options().deadLetters()) {
      deadLetters.fileExpired(
          cursor, content, message.offset, message.failures, message.unanswered);
    }
    cursor.close(message);
  }

  private void defer(MessageCursor cursor, OpenMessage message, Segment content) {
    long now = commit.nowMicros();
    if (message.state() != State.WAITING
        || cursor.defersFromMicros > now
        || !MessageCursor.waitsLong(message, now)) {
      return;
    }
    long pauseMicros = cursor.requestDeferral(content.frames().length).pauseMicros;
    boolean isThrottledOrRefused = pauseMicros > 0;
    if (isThrottledOrRefused) {
      cursor.defersFromMicros = now + pauseMicros;
      return;
    }
    if (message.copyBytes == 0) {
      cursor.copy(message, content);
    }
    cursor.release(message);
    cursor.offloaded().storeDeferred(message);
  }

  /**
   * Called by a pop: begins to move those of its next messages that have had all their deliveries
   * to the SQS dead-letter queue ({@code redrive}, or null). True if the pop must wait for that.
   */
  boolean beginsRedrive(MessageCursor cursor, Redrive redrive, int messagesMax) {
    if (redrive == null || cursor.open.visible.isEmpty()) {
      return false;
    }
    var due = new ArrayList<OpenMessage>();
    var next = cursor.due().nextRedeliveries().iterator();
    for (int deliverable = 0;
        deliverable < messagesMax && due.size() < ScatteredRead.MESSAGES_MAX && next.hasNext(); ) {
      var message = next.next();
      if (message.deliveries >= redrive.deliveriesMax()) {
        due.add(message);
      } else {
        deliverable++;
      }
    }
    if (due.isEmpty()
        || deadLetters.redriveQueue(cursor, redrive) == null
        || deadLetters.isOverQuota(cursor)) {
      return false;
    }
    BiConsumer<OpenMessage, Segment> move =
        (message, content) -> {
          if (message.state() == State.VISIBLE
              && deadLetters.redrive(cursor, redrive, content, message.offset)) {
            cursor.close(message);
          }
        };
    cursor.beginFetch();
    read(cursor, due, redrive, move, cursor::endFetch);
    return true;
  }
}
