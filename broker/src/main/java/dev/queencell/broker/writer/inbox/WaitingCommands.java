package dev.queencell.broker.writer.inbox;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The commands that have left the inbox and are not decided yet: those that are held for a database
 * read or for free memory, and those to retry. Used by the writer thread.
 */
public final class WaitingCommands {
  private final ArrayDeque<Command> repeated = new ArrayDeque<>(); // Each gets a commit alone.

  /** The commands that wait for a read or for memory; the end of the term refuses them. */
  private final Set<Command> held = new LinkedHashSet<>();

  public void hold(Command command) {
    held.add(command);
  }

  public void release(Command command) {
    if (!held.isEmpty()) { // spares most commands the hashing
      held.remove(command);
    }
  }

  /**
   * Queues a command that commits by itself, or that was in a commit that PostgreSQL rejected. The
   * latter come from the last term, and are queued before the writer thread starts.
   */
  public void repeat(Command command) {
    repeated.add(command);
  }

  /** The first command to retry whose tenant can be served now; null for none. */
  public Command nextRepeated(Predicate<UUID> isServed) {
    return repeated.isEmpty()
        ? null
        : repeated.stream()
            .filter(command -> isServed.test(command.tenant))
            .findFirst()
            .orElse(null);
  }

  public Stream<Command> of(UUID tenant) {
    return Stream.concat(held.stream(), repeated.stream())
        .filter(command -> command.tenant.equals(tenant));
  }

  /** Takes the command that {@link #nextRepeated} finds; null for none. */
  public Command takeRepeated(Predicate<UUID> isServed) {
    var command = nextRepeated(isServed);
    repeated.remove(command);
    return command;
  }

  public List<Command> all() {
    var waiting = new ArrayList<>(repeated);
    waiting.addAll(held);
    return waiting;
  }
}
