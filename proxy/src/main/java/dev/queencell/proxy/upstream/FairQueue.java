package dev.queencell.proxy.upstream;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * The requests that wait for one cell's broker: tenants take turns, and of each the oldest comes
 * first.
 *
 * <p>Thread-safe.
 */
final class FairQueue {
  /** By tenant, in the order of their turns. No line is empty. */
  private final SequencedMap<String, Deque<WaitingRoom.Ticket>> lines = new LinkedHashMap<>();

  synchronized void add(WaitingRoom.Ticket ticket) {
    lines.computeIfAbsent(ticket.guest().tenant(), _ -> new ArrayDeque<>()).add(ticket);
  }

  synchronized int size() {
    return lines.values().stream().mapToInt(Deque::size).sum();
  }

  /**
   * Removes the next requests, round robin over the tenants.
   *
   * @param serves whether the broker serves; otherwise only requests that need no owner are removed
   */
  synchronized List<WaitingRoom.Ticket> next(boolean serves, int max) {
    var released = new ArrayList<WaitingRoom.Ticket>();
    int skipped = 0;
    while (released.size() < max && skipped < lines.size()) {
      var turn = lines.pollFirstEntry();
      var line = turn.getValue();
      var first = serves ? line.remove() : firstWithoutOwner(line);
      if (first == null) {
        skipped++;
      } else {
        skipped = 0;
        released.add(first);
      }
      if (!line.isEmpty()) {
        lines.putLast(turn.getKey(), line);
      }
    }
    return released;
  }

  /** Pushes overtake requests that need an owner: a broker without a database can spool them. */
  private static WaitingRoom.Ticket firstWithoutOwner(Deque<WaitingRoom.Ticket> line) {
    for (var tickets = line.iterator(); tickets.hasNext(); ) {
      var ticket = tickets.next();
      if (!ticket.guest().needsOwner()) {
        tickets.remove();
        return ticket;
      }
    }
    return null;
  }

  /** Removes and returns the requests past their deadline, and drops the cancelled ones. */
  synchronized List<WaitingRoom.Ticket> removeExpired(long nanoTime) {
    var expired = new ArrayList<WaitingRoom.Ticket>();
    for (var line : lines.values()) {
      line.removeIf(
          ticket -> {
            boolean isExpired = nanoTime - ticket.guest().deadlineNanos() >= 0;
            if (isExpired) {
              expired.add(ticket);
            }
            return isExpired || ticket.isOver();
          });
    }
    lines.values().removeIf(Deque::isEmpty);
    return expired;
  }
}
