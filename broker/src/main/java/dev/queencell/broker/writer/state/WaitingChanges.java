package dev.queencell.broker.writer.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** The changes of one queue that wait for a recount or for an earlier change, oldest first. */
public final class WaitingChanges {
  /** A request that waits to make its change. */
  public interface Waiter {
    /** Runs when the change is ready, or is cancelled because its queue has to leave memory. */
    void resume(boolean isCancelled);
  }

  /**
   * One change, with its request and the retries of that request. A subscription has no request.
   */
  public static final class Turn {
    public final PagedChange change;
    private final List<Waiter> waiters = new ArrayList<>(1);
    private Phase phase = Phase.WAITING;
    private boolean hasWaitedBefore;

    /** A request of this turn waits again, so the later ones have to wait behind it. */
    private boolean isInterrupted;

    /** Completes when the turn's seeks have also moved the cursors in memory. */
    private CompletableFuture<Void> end = CompletableFuture.completedFuture(null);

    /** A request has placed the group, so its retries leave the paged-out cursors alone. */
    boolean isPlaced;

    private Turn(PagedChange change) {
      this.change = change;
    }

    public void resumeWaiters(boolean isCancelled) {
      waiters.forEach(waiter -> waiter.resume(isCancelled));
    }

    public void release() {
      advance(Phase.WAITING, Phase.RELEASED);
    }

    /** Ends the release; the result completes when the next change may follow. */
    public CompletionStage<Void> endRelease() {
      advance(Phase.RELEASED, Phase.ENDING);
      return end;
    }

    private void advance(Phase from, Phase to) {
      if (phase != from) {
        throw new IllegalStateException("a change can't become " + to + " while it is " + phase);
      }
      phase = to;
    }

    private boolean isOf(String group) {
      return Objects.equals(change.group(), group);
    }
  }

  /** Only the first turn gets beyond {@code WAITING}. */
  public enum Phase {
    WAITING,
    /** The sums are known, and the change is being made. */
    RELEASED,
    /** The next change waits for {@link Turn#end}. */
    ENDING
  }

  private final List<Turn> turns = new ArrayList<>(0);

  public boolean isEmpty() {
    return turns.isEmpty();
  }

  public Turn first() {
    return turns.getFirst();
  }

  /** The turns of the requests that still wait, oldest first. */
  public List<Turn> requests() {
    return turns.stream()
        .filter(turn -> turn.phase == Phase.WAITING && !turn.change.isSubscription())
        .toList();
  }

  public void remove(Turn turn) {
    turns.remove(turn);
  }

  public boolean isFirstIn(Phase phase) {
    return !isEmpty() && first().phase == phase;
  }

  boolean hasReleased(PagedChange change) {
    return isFirstIn(Phase.RELEASED) && first().change.equals(change) && !first().isInterrupted;
  }

  /** Whether some change of a group passes a test; a null group stands for the queue's options. */
  public boolean hasAny(String group, Predicate<PagedChange> test) {
    return !isEmpty()
        && turns.stream().anyMatch(turn -> turn.isOf(group) && test.test(turn.change));
  }

  /** The last of the {@link #requests} for a group. */
  public Optional<Turn> lastWaiting(String group) {
    return requests().reversed().stream().filter(turn -> turn.isOf(group)).findFirst();
  }

  /** Keeps the changes that wait behind a released seek from overtaking the rest of that seek. */
  public void prolongTurn(String group, CompletableFuture<Void> seekEnd) {
    if (isFirstIn(Phase.RELEASED) && first().isOf(group)) {
      first().end = CompletableFuture.allOf(first().end, seekEnd);
    }
  }

  /** See {@code PagedChanges.enqueue}. A retry shares the turn of its first request. */
  void add(PagedChange change, boolean hasWaited, Waiter waiter) {
    int at = turns.size();
    var neighbour = lastWaiting(change.group());
    if (hasWaited && isFirstIn(Phase.RELEASED)) {
      first().isInterrupted = true;
      at = 1 + (int) turns.stream().skip(1).takeWhile(turn -> turn.hasWaitedBefore).count();
      neighbour = Optional.of(turns.get(at - 1)).filter(turn -> turn.phase == Phase.WAITING);
    }
    var turn = neighbour.filter(one -> one.change.equals(change)).orElse(null);
    if (turn == null) {
      turn = new Turn(change);
      turn.hasWaitedBefore = hasWaited;
      turns.add(at, turn);
    }
    turn.waiters.add(waiter);
  }
}
