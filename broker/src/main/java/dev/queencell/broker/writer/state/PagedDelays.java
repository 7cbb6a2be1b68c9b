package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.PagedRows.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Tracks which of a queue's paged-out partitions must be paged in for their delayed messages.
 *
 * <p>A partition can be paged out with a delayed message that all groups have skipped. A replay
 * brings that message back, and only a cursor in memory defers it. So the pager reads those
 * partitions ahead of the replay, in the order of their last due times.
 */
public final class PagedDelays {
  /** The latest due time of all partitions that were ever paged out. */
  long lastDueMicros;

  /** The partitions after this position have yet to be paged in. */
  Position after = Position.END;

  /**
   * The tasks that wait for those partitions. Each is told whether all of them fitted in memory.
   */
  final List<Consumer<Boolean>> waiting = new ArrayList<>(0);

  public boolean isAwaited() {
    return !waiting.isEmpty();
  }

  /** The position after which the next page begins; the end when no page is needed. */
  public Position after(long nowMicros) {
    return isAwaited() || after.micros() >= nowMicros ? after : Position.before(nowMicros);
  }

  /** Records the progress of the pager. */
  public void advance(Position reached, Executor later) {
    after = reached;
    if (reached.isEnd()) {
      endWaits(later);
    }
  }

  /** Lets the waiting tasks go on with the partitions that have been paged in. */
  public void endWaits(Executor later) {
    boolean isComplete = after.isEnd();
    waiting.forEach(task -> later.execute(() -> task.accept(isComplete)));
    waiting.clear();
  }
}
