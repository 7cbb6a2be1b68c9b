package dev.queencell.proxy.upstream;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Those who wait for one broker: tenants take turns, and of each the oldest comes first.
 *
 * <p>Not thread-safe: guarded by the lock of its {@link WaitingRoom}.
 */
final class Crowd {
  private final Map<String, Deque<WaitingRoom.Ticket>> lines = new HashMap<>();

  /** The tenants that have a line, in the order of their turns. */
  private final Deque<String> turns = new ArrayDeque<>();

  void add(WaitingRoom.Ticket ticket) {
    var tenant = ticket.guest().tenant();
    var line = lines.get(tenant);
    if (line == null) {
      line = new ArrayDeque<>();
      lines.put(tenant, line);
      turns.add(tenant);
    }
    line.add(ticket);
  }

  boolean isEmpty() {
    return lines.isEmpty();
  }

  int size() {
    return lines.values().stream().mapToInt(Deque::size).sum();
  }

  /**
   * Takes out those whose turn it is.
   *
   * @param serves whether the broker serves; otherwise only those may go who don't need that
   */
  List<WaitingRoom.Ticket> next(boolean serves, int max) {
    var going = new ArrayList<WaitingRoom.Ticket>();
    int passed = 0;
    while (going.size() < max && passed < turns.size()) {
      var tenant = turns.remove();
      var line = lines.get(tenant);
      var first = serves ? line.remove() : firstWithoutOwner(line);
      if (first == null) {
        passed++;
      } else {
        passed = 0;
        going.add(first);
      }
      if (line.isEmpty()) {
        lines.remove(tenant);
      } else {
        turns.add(tenant);
      }
    }
    return going;
  }

  /** Pushes pass those that wait for an owner: a broker without a database may keep them. */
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

  /** Takes out those whose time is over, and forgets those who have left. */
  List<WaitingRoom.Ticket> late(long nanoTime) {
    var late = new ArrayList<WaitingRoom.Ticket>();
    for (var line : lines.values()) {
      line.removeIf(
          ticket -> {
            boolean isLate = nanoTime - ticket.guest().deadlineNanos() >= 0;
            if (isLate) {
              late.add(ticket);
            }
            return isLate || ticket.isOver();
          });
    }
    if (lines.values().removeIf(Deque::isEmpty)) {
      turns.removeIf(tenant -> !lines.containsKey(tenant));
    }
    return late;
  }
}
