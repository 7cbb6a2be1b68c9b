package dev.queencell.proxy.body;

import dev.queencell.api.route.Operation;

/**
 * Counts the messages that a broker stored or delivered by scanning its JSON response. The
 * operation decides which fields count, such as each item of a push with {@code "status":
 * "queued"}.
 */
public final class MemberCount extends ScalarScan {
  private static final int LIST_DEPTH = 2;
  private static final int RESULT_DEPTH = 3;
  private static final int RECORDS_DEPTH = 4;

  private final Operation what;
  private long count;
  private long buffered;
  private boolean failed;
  private boolean sinkQueued;
  private boolean inMessages;
  private boolean timerSet;

  public MemberCount(Operation what) {
    this(what, 0);
  }

  /**
   * @param pushes the number of messages in a transaction's request
   */
  public MemberCount(Operation what, long pushes) {
    this.what = what;
    this.count = pushes;
    this.failed = what == Operation.TRANSACTION;
  }

  @Override
  void opened(int depth, boolean isMemberList) {
    // The objects in a pop's "messages" and a fetch's "records" count, each from its first byte.
    boolean isFetch = what == Operation.FETCH;
    int listDepth = isFetch ? RECORDS_DEPTH : LIST_DEPTH;
    if (depth == listDepth) {
      inMessages =
          isMemberList && (isFetch ? keyIs("records") : what == Operation.POP && keyIs("messages"));
    } else if (depth == listDepth + 1 && inMessages) {
      count++;
    }
  }

  @Override
  void member(int depth) {
    switch (what) {
      // Each item that is queued into the queue, or buffered on disk.
      case PUSH -> {
        if (depth == LIST_DEPTH && keyIs("status")) {
          boolean onDisk = valueIs("buffered");
          buffered += onDisk ? 1 : 0;
          count += onDisk || valueIs("queued") ? 1 : 0;
        }
      }
      // If it succeeded: all pushed messages except duplicates and schedules.
      case TRANSACTION -> {
        if (depth == 1 && keyIs("success")) {
          failed = !valueIs("true");
        } else if (depth == RESULT_DEPTH) {
          count -= (keyIs("duplicate") && valueIs("true")) || isOfSetSchedule() ? 1 : 0;
        }
      }
      case DLQ_REPLAY, DLQ_RETRY ->
          count += depth == 1 && keyIs("result") && valueIs("moved") ? 1 : 0;
      // The dead letters that the job will replay.
      case DLQ_REPLAY_JOB -> count += depth == 1 && keyIs("total") ? valueNumber() : 0;
      case EPHEMERAL_PUSH -> count += depth == 1 && keyIs("pushed") ? valueNumber() : 0;
      // Each timer that was set, except schedules.
      case TIMERS_BATCH -> {
        if (depth == LIST_DEPTH || depth == RESULT_DEPTH) {
          count -= isOfSetSchedule() ? 1 : 0;
          count += keyIs("status") && timerSet ? 1 : 0;
        }
      }
      // The count, or else one, of each queued result of push_results, if all was committed.
      case STREAMS_CYCLE -> {
        failed |= depth == 1 && keyIs("success") && valueIs("false");
        if (depth == RESULT_DEPTH && keyIs("status")) {
          sinkQueued = valueIs("queued");
          count += sinkQueued ? 1 : 0;
        } else if (depth == RESULT_DEPTH && keyIs("count") && sinkQueued) {
          count += valueNumber() - 1;
        }
      }
      default -> {
        // A delivered message counts when its object opens.
      }
    }
  }

  /**
   * Tracks the fields of a result, and is true at the {@code "cron"} of a timer that was set.
   * Setting a schedule stores no message; its runs are billed from the broker's count.
   */
  private boolean isOfSetSchedule() {
    if (keyIs("status")) {
      timerSet = valueIs("scheduled") || valueIs("rescheduled");
    }
    return timerSet && keyIs("cron");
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
