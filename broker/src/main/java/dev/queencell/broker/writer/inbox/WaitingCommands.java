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
 * Tracks the commands that have left the inbox and are not decided yet, so that what they need
 * stays in memory, and each gets a response even if the term ends. Used by the writer thread.
 *
 * <p>A <em>held</em> command waits for a database read or for free memory. A <em>repeated</em> one
 * waits for a batch of its own. Either it was in a commit that PostgreSQL rejected, and is retried
 * alone to find the faulty command; or it commits by itself, and its read has ended.
 */
public final class WaitingCommands {
  private final ArrayDeque<Command> repeated = new ArrayDeque<>();

  private final Set<Command> held = new LinkedHashSet<>();

  public void hold(Command command) {
    held.add(command);
  }

  public void release(Command command) {
    if (!held.isEmpty()) { // spares most commands the hashing
      held.remove(command);
    }
  }

  /** Also called before the writer thread starts, with the last term's rejected commands. */
  public void repeat(Command command) {
    repeated.add(command);
  }

  /** The first repeated command whose tenant can be served now; null for none. */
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
