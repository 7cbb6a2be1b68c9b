package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.QueueOptions;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks which of a queue's paged-out partitions must be paged in for their delayed messages.
 *
 * <p>A partition can be paged out with a delayed message that all groups have skipped. A replay
 * brings that message back, and only a cursor in memory defers it. So the pager reads those
 * partitions ahead of the replay, in the order of {@link Partition#lastDueMicros}.
 */
public final class PagedDelays {
  /** The latest due time of all partitions that were ever paged out. */
  long lastDueMicros;

  /** The partitions after this position have yet to be paged in. */
  Position after = Position.END;

  private final Queue queue;
  private final OpenCommit commit;
  private final List<Runnable> waiting = new ArrayList<>(0);

  PagedDelays(Queue queue, OpenCommit commit) {
    this.queue = queue;
    this.commit = commit;
  }

  /** Starts paging in the partitions with a message that falls due after a time; false for none. */
  boolean start(long dueAfterMicros) {
    if (lastDueMicros <= dueAfterMicros
        || !QueueOptions.DELIVERY_SHARED.equals(queue.options.delivery())) {
      return false;
    }
    after = after.rewoundTo(dueAfterMicros);
    // The new epoch discards a read that began at the former position.
    queue.pagedOut.epoch++;
    queue.pagedOut.changed();
    return true;
  }

  /** Pages in those partitions as far as the tenant's memory allows, and then runs a task. */
  public void pageIn(long dueAfterMicros, Runnable then) {
    if (start(dueAfterMicros)) {
      waiting.add(then);
    } else {
      then.run();
    }
  }

  public boolean isAwaited() {
    return !waiting.isEmpty();
  }

  /** The position after which the next page begins; the end when no page is needed. */
  public Position after() {
    return isAwaited() || after.micros() >= commit.nowMicros()
        ? after
        : Position.before(commit.nowMicros());
  }

  /** Records the progress of the pager. */
  public void advance(Position reached) {
    after = reached;
    if (reached.isEnd()) {
      waiting.forEach(commit::later);
      waiting.clear();
    }
    queue.pagedOut.changed();
  }
}
