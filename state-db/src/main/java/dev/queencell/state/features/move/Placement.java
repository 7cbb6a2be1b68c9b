package dev.queencell.state.features.move;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Compares where the tenant state places one cluster (a tenant's set of queues) with the copies
 * that the cells have. They differ after a database was restored to a time before a move. The copy
 * with the latest move has the cluster's present data. Not valid while the cluster moves.
 *
 * @param cell where the tenant state places the cluster
 * @param lastMove the id of its last move in the tenant state, or 0
 * @param lastDeparture its last move there that was done, or null
 * @param undoneMoves the ids of those that were undone
 * @param copies at most one for each cell
 * @param silentCells those whose copies are unknown
 */
record Placement(
    String cell,
    long lastMove,
    Departure lastDeparture,
    List<Long> undoneMoves,
    List<Copy> copies,
    Set<String> silentCells) {
  /** A move, with the cell that the cluster left. */
  record Departure(String cell, long move) {}

  private static final Comparator<Copy> BY_MOVE = Comparator.comparingLong(Copy::move);

  Optional<Copy> copyOn(String slug) {
    return copies.stream().filter(copy -> copy.cell().equals(slug)).findFirst();
  }

  /** The copy on another cell that has the cluster's present data. */
  Optional<Copy> newerCopy() {
    long ownMove =
        silentCells.contains(cell)
            ? lastMove
            : copyOn(cell).filter(Copy::isHeld).map(Copy::move).orElse(-1L);
    return copies.stream().filter(copy -> copy.isHeld() && copy.move() > ownMove).max(BY_MOVE);
  }

  /**
   * The cluster's last move, if every cell responds and none has what that move carried. What the
   * tenant has pushed since the loss belongs to an earlier move or to none, and does not hide it.
   */
  Optional<Departure> lostAfter() {
    long heldMove = copies.stream().filter(Copy::isHeld).mapToLong(Copy::move).max().orElse(-1);
    var seenByBrokers =
        copies.stream()
            .filter(copy -> !copy.isServed() && !undoneMoves.contains(copy.move()))
            .map(copy -> new Departure(copy.cell(), copy.move()));
    return Stream.concat(Stream.ofNullable(lastDeparture), seenByBrokers)
        .max(Comparator.comparingLong(Departure::move))
        .filter(departure -> silentCells.isEmpty() && departure.move() > heldMove);
  }

  /** The outdated copies on other cells; none unless the cluster's own cell has it. */
  List<Copy> staleCopies() {
    return newerCopy().isPresent() ? List.of() : copiesOlderThan(cell);
  }

  /**
   * The copies from before the move that brought the cluster to a cell. A copy of the same move is
   * not among them: two registered cells may be one database.
   */
  List<Copy> copiesOlderThan(String slug) {
    long move = copyOn(slug).filter(Copy::isHeld).map(Copy::move).orElse(0L);
    return copies.stream().filter(copy -> copy.move() < move && copy.isKept()).toList();
  }
}
