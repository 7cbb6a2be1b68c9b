package dev.queencell.broker.rule;

import dev.queencell.broker.engine.AckStatus;
import java.util.List;

/**
 * The rule of one group of acknowledgements (same partition, same lease): the lowest offset with a
 * status other than completed, the <em>signal</em>, wins. Below it, messages that the call does not
 * name are completed up to the highest completed offset; above it, messages are redelivered. Each
 * acknowledgement is answered with the outcome for its message. Pure.
 */
public final class AckRules {
  /** In place of an offset: not found, beyond the leased span, at or below the cursor. */
  public static final long UNKNOWN = -1;

  public static final long BELOW_CURSOR = -2;
  public static final long BEYOND_LEASE = -3;

  /**
   * The cursor and its queue's options before the acknowledgements.
   *
   * @param countsDeliveries a {@code retry} counts like a failure, and what was counted is of the
   *     message at the cursor alone: completing any begins anew
   */
  public record Before(
      long committed,
      boolean leased,
      long leaseEnd,
      int retries,
      int retryLimit,
      boolean deadLetters,
      boolean countsDeliveries) {}

  /**
   * The cursor after the acknowledgements.
   *
   * @param committed the new cursor
   * @param release the batch ends here: the rest, if any, is free again
   * @param batchCompleted attempt and retry counters start anew
   * @param retries the new counter
   * @param deadLetter the offset to file as a dead letter; -1 for none
   * @param signalAt the offset of the signal that won; {@link Long#MAX_VALUE} for none
   */
  public record Decision(
      long committed,
      boolean release,
      boolean batchCompleted,
      int retries,
      long deadLetter,
      long signalAt) {

    /** What became of one acknowledgement of the group. */
    public Verdict verdict(long offset, AckStatus status) {
      if (offset == UNKNOWN) {
        return Verdict.UNKNOWN;
      }
      if (offset == BEYOND_LEASE) {
        return Verdict.BEYOND_LEASE;
      }
      if (offset == BELOW_CURSOR) {
        return status == AckStatus.COMPLETED ? Verdict.DONE_BEFORE : Verdict.TOO_LATE;
      }
      return switch (status) {
        case COMPLETED -> offset < signalAt ? Verdict.DONE : notHonoured(offset);
        case DLQ -> offset == signalAt ? Verdict.DONE : Verdict.BEHIND_FAILURE;
        // A message after the first failure is redelivered, which is what this status asks for.
        case GIVE_BACK, RETRY, FAILED -> Verdict.DONE;
      };
    }

    private Verdict notHonoured(long offset) {
      return offset == signalAt ? Verdict.CONTRADICTED : Verdict.BEHIND_FAILURE;
    }
  }

  /** Whether an acknowledgement was carried out, and if not, why. */
  public enum Verdict {
    DONE,
    /** Completes a message that is completed already. */
    DONE_BEFORE,
    /** In a transaction: an earlier transaction has acknowledged the same delivery. */
    REPEATED,
    /** Reports a failure of a message that is completed already. */
    TOO_LATE,
    /** Its message is redelivered, since an earlier message failed. */
    BEHIND_FAILURE,
    /** The same call names its message as failed. */
    CONTRADICTED,
    /** Its message is open, or its lease is over, but the lease does not hold the message. */
    NOT_HELD,
    /** Its message would become a dead letter, and could not be read. */
    NOT_FILED,
    UNKNOWN,
    BEYOND_LEASE;

    public boolean isDone() {
      return this == DONE || this == DONE_BEFORE;
    }
  }

  private AckRules() {}

  /**
   * Pairs the acknowledgements of one id in a call with the messages that have this id, in order. A
   * call that names the id more often than messages are open begins with the completed messages;
   * what is still left over is for the last message.
   *
   * @param messages their offsets, in order; at least one
   * @return for each acknowledgement its offset, or {@link #BELOW_CURSOR}
   */
  public static long[] pair(int acknowledgements, List<Long> messages, long committed) {
    long completed = messages.stream().filter(offset -> offset <= committed).count();
    int first = Math.clamp(messages.size() - acknowledgements, 0, (int) completed);
    var offsets = new long[acknowledgements];
    for (int i = 0; i < offsets.length; i++) {
      long offset = messages.get(Math.min(first + i, messages.size() - 1));
      offsets[i] = offset <= committed ? BELOW_CURSOR : offset;
    }
    return offsets;
  }

  /**
   * Decides the cursor after a group of acknowledgements.
   *
   * @param offsets in the ackable span; negative ones don't take part
   */
  public static Decision decide(Before before, long[] offsets, AckStatus[] statuses) {
    long signalAt = Long.MAX_VALUE;
    AckStatus signal = null;
    for (int i = 0; i < offsets.length; i++) {
      if (offsets[i] >= 0 && statuses[i] != AckStatus.COMPLETED) {
        if (offsets[i] < signalAt
            || (offsets[i] == signalAt && statuses[i].compareTo(signal) > 0)) {
          signalAt = offsets[i];
          signal = statuses[i];
        }
      }
    }
    long completed = before.committed();
    for (int i = 0; i < offsets.length; i++) {
      if (statuses[i] == AckStatus.COMPLETED && offsets[i] < signalAt) {
        completed = Math.max(completed, offsets[i]);
      }
    }
    boolean anew = before.countsDeliveries() && completed > before.committed();
    int retries = anew ? 0 : before.retries();
    if (signal == null) {
      boolean whole = before.leased() && completed >= before.leaseEnd();
      return new Decision(completed, whole, whole, whole ? 0 : retries, -1, signalAt);
    }
    return signalled(before, signal, signalAt, completed, retries);
  }

  private static Decision signalled(
      Before before, AckStatus signal, long signalAt, long completed, int retries) {
    if (signal == AckStatus.GIVE_BACK) {
      // The failures of the messages that are completed now don't count against the next one.
      int kept = completed > before.committed() ? 0 : retries;
      return new Decision(completed, true, false, kept, -1, signalAt);
    }
    if (signal == AckStatus.RETRY && !before.countsDeliveries()) {
      return new Decision(completed, true, false, retries, -1, signalAt);
    }
    if (signal != AckStatus.DLQ && retries < before.retryLimit()) {
      return new Decision(completed, true, false, retries + 1, -1, signalAt);
    }
    boolean file = signal == AckStatus.DLQ || before.deadLetters();
    return new Decision(signalAt, true, true, 0, file ? signalAt : -1, signalAt);
  }
}
