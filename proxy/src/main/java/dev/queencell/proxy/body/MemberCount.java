package dev.queencell.proxy.body;

/**
 * Counts the messages that a broker took or delivered, from what single members of its answer say.
 */
public final class MemberCount extends ScalarScan {
  /** Which member, at which depth, counts how much. */
  public enum Of {
    /** The objects in the top-level list {@code messages}, each from its first byte. */
    POP,
    /** {@code "status"} of each item, {@code queued} into the queue or {@code buffered} on disk. */
    PUSH,
    /**
     * All that was pushed but each {@code "duplicate":true} and schedule, if {@code
     * "success":true}.
     */
    TRANSACTION,
    /** {@code {"result":"moved"}}. */
    REPLAY,
    /** {@code {"total": n}}: the letters that a job is started for. */
    REPLAY_JOB,
    /**
     * {@code "status"} of each result, {@code scheduled} or {@code rescheduled}, but for schedules.
     */
    TIMERS,
    /** {@code {"pushed": n}}. */
    EPHEMERAL_PUSH,
    /**
     * The {@code "count"}, or else one, behind each {@code "status":"queued"} of {@code
     * push_results}, if all was committed.
     */
    CYCLE
  }

  private static final byte[] MESSAGES = ascii("messages");
  private static final byte[] RESULT = ascii("result");
  private static final byte[] MOVED = ascii("moved");
  private static final byte[] TOTAL = ascii("total");
  private static final byte[] STATUS = ascii("status");
  private static final byte[] SCHEDULED = ascii("scheduled");
  private static final byte[] RESCHEDULED = ascii("rescheduled");
  private static final byte[] CRON = ascii("cron");
  private static final byte[] COUNT = ascii("count");
  private static final byte[] PUSHED = ascii("pushed");
  private static final byte[] QUEUED = ascii("queued");
  private static final byte[] BUFFERED = ascii("buffered");
  private static final byte[] DUPLICATE = ascii("duplicate");
  private static final byte[] SUCCESS = ascii("success");
  private static final byte[] TRUE = ascii("true");
  private static final byte[] FALSE = ascii("false");
  private static final int LIST_DEPTH = 2;
  private static final int RESULT_DEPTH = 3;

  private final Of what;
  private long count;
  private long buffered;
  private boolean failed;
  private boolean sinkQueued;
  private boolean inMessages;
  private boolean timerSet;

  public MemberCount(Of what) {
    this(what, 0);
  }

  /**
   * @param pushes messages that the request of a transaction carried
   */
  public MemberCount(Of what, long pushes) {
    this.what = what;
    this.count = pushes;
    this.failed = what == Of.TRANSACTION;
  }

  @Override
  void opened(int depth, boolean isMemberList) {
    if (depth == LIST_DEPTH) {
      inMessages = what == Of.POP && isMemberList && keyIs(MESSAGES);
    } else if (depth == RESULT_DEPTH && inMessages) {
      count++;
    }
  }

  @Override
  void member(int depth) {
    switch (what) {
      case POP -> {
        // A delivered message counts when its object opens.
      }
      case PUSH -> {
        if (depth == LIST_DEPTH && keyIs(STATUS)) {
          boolean onDisk = valueIs(BUFFERED);
          buffered += onDisk ? 1 : 0;
          count += onDisk || valueIs(QUEUED) ? 1 : 0;
        }
      }
      case TRANSACTION -> {
        if (depth == 1 && keyIs(SUCCESS)) {
          failed = !valueIs(TRUE);
        } else if (depth == RESULT_DEPTH) {
          count -= (keyIs(DUPLICATE) && valueIs(TRUE)) || isOfSetSchedule() ? 1 : 0;
        }
      }
      case REPLAY -> count += depth == 1 && keyIs(RESULT) && valueIs(MOVED) ? 1 : 0;
      case REPLAY_JOB -> count += depth == 1 && keyIs(TOTAL) ? valueNumber() : 0;
      case EPHEMERAL_PUSH -> count += depth == 1 && keyIs(PUSHED) ? valueNumber() : 0;
      case TIMERS -> {
        if (depth == LIST_DEPTH || depth == RESULT_DEPTH) {
          count -= isOfSetSchedule() ? 1 : 0;
          count += keyIs(STATUS) && timerSet ? 1 : 0;
        }
      }
      case CYCLE -> {
        failed |= depth == 1 && keyIs(SUCCESS) && valueIs(FALSE);
        if (depth == RESULT_DEPTH && keyIs(STATUS)) {
          sinkQueued = valueIs(QUEUED);
          count += sinkQueued ? 1 : 0;
        } else if (depth == RESULT_DEPTH && keyIs(COUNT) && sinkQueued) {
          count += valueNumber() - 1;
        }
      }
    }
  }

  /**
   * Follows the members of a result, and is true at the {@code "cron"} of a timer that was set. To
   * set a schedule stores no message; its runs are billed from the broker's count.
   */
  private boolean isOfSetSchedule() {
    if (keyIs(STATUS)) {
      timerSet = valueIs(SCHEDULED) || valueIs(RESCHEDULED);
    }
    return timerSet && keyIs(CRON);
  }

  @Override
  public long count() {
    return failed ? 0 : Math.max(0, count);
  }

  @Override
  public long buffered() {
    return buffered;
  }
}
