package dev.queencell.broker.engine.rule;

import dev.queencell.broker.engine.AckStatus;
import java.util.List;

/**
 * Computes how a batch of acknowledgements for one partition and lease moves the consumer group's
 * cursor, its committed offset. The lowest offset with a status other than completed, the
 * <em>signal</em>, is decisive. Below it, the cursor advances to the highest completed offset,
 * which also completes the messages that the batch omits. The signal's message is retried or given
 * up on, and later ones are redelivered. Each acknowledgement gets a {@link AckVerdict}. A pure
 * function.
 */
public final class AckRules {
  /** Sentinel offsets: not found, at or below the cursor, and beyond the leased span. */
  public static final long UNKNOWN = -1;

  public static final long BELOW_CURSOR = -2;
  public static final long BEYOND_LEASE = -3;

  /**
   * The input of an acknowledgement decision: the cursor's offset, lease and retry count, and the
   * queue's retry options.
   *
   * @param retries the failures of the first unfinished message; completing it resets them
   * @param countsDeliveries a {@code retry} counts as a failure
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
   * The cursor's new state after a batch of acknowledgements.
   *
   * @param committed the new committed offset
   * @param release the lease ends, and its remaining messages can be popped again
   * @param batchCompleted the attempt and retry counters are reset
   * @param retries the new retry count
   * @param deadLetter the offset that becomes a dead letter; -1 for none
   * @param signalAt the lowest offset that was not acknowledged as completed; {@link
   *     Long#MAX_VALUE} for none
   * @param signal the status at that offset; completed for none
   */
  public record Decision(
      long committed,
      boolean release,
      boolean batchCompleted,
      int retries,
      long deadLetter,
      long signalAt,
      AckStatus signal) {

    /** The outcome of one acknowledgement of the batch. */
    public AckVerdict verdict(long offset, AckStatus status) {
      if (offset == UNKNOWN) {
        return AckVerdict.UNKNOWN;
      }
      if (offset == BEYOND_LEASE) {
        return AckVerdict.BEYOND_LEASE;
      }
      if (offset == BELOW_CURSOR) {
        return status == AckStatus.COMPLETED ? AckVerdict.DONE_BEFORE : AckVerdict.TOO_LATE;
      }
      return switch (status) {
        case COMPLETED -> offset < signalAt ? AckVerdict.DONE : notHonoured(offset);
        case DLQ -> offset == signalAt ? AckVerdict.DONE : AckVerdict.BEHIND_FAILURE;
        // A message after the first failure is redelivered, which is what this status asks for.
        case GIVE_BACK, POSTPONE, RETRY, FAILED -> AckVerdict.DONE;
      };
    }

    private AckVerdict notHonoured(long offset) {
      return offset == signalAt ? AckVerdict.CONTRADICTED : AckVerdict.BEHIND_FAILURE;
    }
  }

  /** The outcome of one acknowledgement: applied, or the reason why it was not. */
  public enum AckVerdict {
    DONE,
    /** Completes a message that is completed already. */
    DONE_BEFORE,
    /** In a transaction: an earlier transaction has acknowledged the same delivery. */
    REPEATED,
    /** Reports a failure of a message that is completed already. */
    TOO_LATE,
    /** Its message is redelivered, since an earlier message failed. */
    BEHIND_FAILURE,
    /** The same call also reports its message as failed. */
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
   * Matches a call's acknowledgements of one id to the messages with that id, in order. If the call
   * has more of them than there are open messages, matching starts at completed messages; any that
   * are still left over go to the last message.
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
   * Computes the cursor after a batch of acknowledgements.
   *
   * @param offsets within the span that can be acknowledged; negative ones are ignored
   */
  public static Decision decide(Before before, long[] offsets, AckStatus[] statuses) {
    long signalAt = Long.MAX_VALUE;
    var signal = AckStatus.COMPLETED;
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
    int retries = completed > before.committed() ? 0 : before.retries();
    if (signal == AckStatus.COMPLETED) {
      boolean whole = before.leased() && completed >= before.leaseEnd();
      return new Decision(completed, whole, whole, whole ? 0 : retries, -1, signalAt, signal);
    }
    return signalled(before, signal, signalAt, completed, retries);
  }

  private static Decision signalled(
      Before before, AckStatus signal, long signalAt, long completed, int retries) {
    if (!signal.usesRetry(before.countsDeliveries()) && signal != AckStatus.DLQ) {
      return new Decision(completed, true, false, retries, -1, signalAt, signal);
    }
    if (signal != AckStatus.DLQ && retries < before.retryLimit()) {
      return new Decision(completed, true, false, retries + 1, -1, signalAt, signal);
    }
    boolean file = signal == AckStatus.DLQ || before.deadLetters();
    return new Decision(signalAt, true, true, 0, file ? signalAt : -1, signalAt, signal);
  }
}
