package dev.queencell.broker.writer.paging;

import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import dev.queencell.broker.writer.state.OpenCommit;
import dev.queencell.broker.writer.state.Queue;
import dev.queencell.broker.writer.state.Recounts;
import dev.queencell.broker.writer.state.WaitingChanges.Phase;
import dev.queencell.broker.writer.state.WaitingChanges.Turn;

/** Runs the reads of a queue's {@link Recounts}, and resumes the changes that wait for them. */
record RecountWalk(OpenCommit commit, Cursors cursors, RetentionSchedule retention, PageIn pageIn) {
  /** Page-outs pause when so many partitions have left memory behind the scan. */
  private static final int UNCOUNTED_MAX = 512;

  /**
   * Whether page-outs pause: while a recount reads those behind its scan, and until its change is
   * made.
   */
  static boolean pausesPageOuts(Queue queue) {
    return queue.pagedOut.waiting.isFirstIn(Phase.RELEASED) || isCatchingUp(queue);
  }

  /** Whether a recount's next read is for the partitions that have left memory behind its scan. */
  static boolean isCatchingUp(Queue queue) {
    var recount = queue.pagedOut.recount();
    return recount != null && (recount.after.isEnd() || recount.uncounted.size() >= UNCOUNTED_MAX);
  }

  /** Starts the next read of a recount; false if none is due. */
  boolean read(Queue queue) {
    var recounts = new Recounts(queue.pagedOut);
    if (!recounts.prepare()) {
      releaseIfKnown(queue);
      return false;
    }
    var recount = queue.pagedOut.recount();
    var read = PartitionRead.ofPreviews(queue);
    if (isCatchingUp(queue)) {
      var ids = recount.uncounted.stream().limit(pageIn.pageSize(queue)).mapToLong(Long::longValue);
      pageIn.read(read, ids.toArray(), () -> recounts.add(pageIn.previews(read)));
    } else {
      var step = recounts.nextStep();
      pageIn.scan(
          read,
          recount.after,
          step.summable(),
          recounts.size(),
          sum -> recounts.add(step, sum, pageIn.previews(read)));
    }
    return true;
  }

  /** Resumes the first waiting change, if its sums are known. */
  void releaseIfKnown(Queue queue) {
    var waiting = queue.pagedOut.waiting;
    if (!waiting.isFirstIn(Phase.WAITING) || !new Recounts(queue.pagedOut).isFirstChangeKnown()) {
      return;
    }
    var turn = waiting.first();
    turn.release();
    commit.later(
        () -> {
          resume(queue, turn);
          // The writer runs resumed requests before any new task.
          commit.later(() -> endRelease(queue, turn));
        });
  }

  private void resume(Queue queue, Turn turn) {
    var group = queue.groups.get(turn.change.group());
    if (turn.change.isSubscription() && group != null && group.exists()) {
      cursors.resumeSubscription(group);
    }
    turn.resumeWaiters(false);
  }

  private void endRelease(Queue queue, Turn turn) {
    queue.pagedOut.dropRecount();
    turn.endRelease().thenRunAsync(() -> remove(queue, turn), commit::later);
  }

  /**
   * Cancels the waiting requests of a queue that has to leave memory. Subscriptions are stored, and
   * stay.
   */
  void cancel(Queue queue) {
    for (var turn : queue.pagedOut.waiting.requests()) {
      commit.later(() -> turn.resumeWaiters(true));
      remove(queue, turn);
    }
  }

  private void remove(Queue queue, Turn turn) {
    queue.pagedOut.waiting.remove(turn);
    queue.pagedOut.dropRecount();
    if (queue.pagedOut.waiting.isEmpty() && !queue.charge.isReleased()) {
      // Completed messages do not expire while a change waits.
      queue.partitions.values().forEach(retention::watch);
    }
  }
}
