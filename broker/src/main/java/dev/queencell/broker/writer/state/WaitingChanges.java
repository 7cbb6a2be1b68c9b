package dev.queencell.broker.writer.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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
    public final List<Waiter> waiters = new ArrayList<>(1);
    public Phase phase = Phase.WAITING;

    /** Completes when the turn's seeks have also moved the cursors in memory. */
    public CompletableFuture<Void> end = CompletableFuture.completedFuture(null);

    /** A request has placed the group, so its retries leave the paged-out cursors alone. */
    boolean isPlaced;

    private Turn(PagedChange change) {
      this.change = change;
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

  public List<Turn> all() {
    return List.copyOf(turns);
  }

  public void remove(Turn turn) {
    turns.remove(turn);
  }

  public boolean isFirstIn(Phase phase) {
    return !isEmpty() && first().phase == phase;
  }

  boolean hasReleased(PagedChange change) {
    return isFirstIn(Phase.RELEASED) && first().change.equals(change);
  }

  /** Whether some change of a group passes a test; a null group stands for the queue's options. */
  public boolean hasAny(String group, Predicate<PagedChange> test) {
    return !isEmpty()
        && turns.stream().anyMatch(turn -> turn.isOf(group) && test.test(turn.change));
  }

  /** The last turn of a group, unless that has been released. */
  public Optional<Turn> lastWaiting(String group) {
    return turns.reversed().stream()
        .filter(turn -> turn.isOf(group) && turn.phase == Phase.WAITING)
        .findFirst();
  }

  /** Keeps the changes that wait behind a released seek from overtaking the rest of that seek. */
  public void prolongTurn(String group, CompletableFuture<Void> seekEnd) {
    if (isFirstIn(Phase.RELEASED) && first().isOf(group)) {
      first().end = CompletableFuture.allOf(first().end, seekEnd);
    }
  }

  /**
   * Queues a change; a retry gets the turn of its first request. A released change that has to wait
   * again, because the queue has changed since, stays ahead of the others.
   */
  Turn add(PagedChange change) {
    boolean isRepeated = isFirstIn(Phase.RELEASED) && first().isOf(change.group());
    var neighbour = isRepeated ? turns.stream().skip(1).findFirst() : lastWaiting(change.group());
    if (neighbour.isPresent() && neighbour.get().change.equals(change)) {
      return neighbour.get();
    }
    var turn = new Turn(change);
    turns.add(isRepeated ? 1 : turns.size(), turn);
    return turn;
  }
}
