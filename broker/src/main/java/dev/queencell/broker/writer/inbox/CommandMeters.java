package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.Metering;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts for each kind of command how long commands wait for the writer thread, and how many share
 * a commit. The metrics page shows this, and {@code CellLoad} detects overload by it. Thread-safe.
 *
 * <p>A batch usually has one round, but a tenant that is alone on the broker may get more. Its
 * commands then wait in a larger commit instead of the inbox, which would hide an overload. So the
 * {@code saved} counters have the extra commits and wait that one commit per round would have cost.
 */
public final class CommandMeters {
  private final Map<CommandKind, Counters> byKind = new EnumMap<>(CommandKind.class);

  private static final class Counters {
    final LongAdder arrived = new LongAdder();
    final LongAdder admitted = new LongAdder(); // taken from the inbox
    final LongAdder refused = new LongAdder(); // left in a closed inbox
    final LongAdder waitNanos = new LongAdder(); // spent in the inbox
    final LongAdder commits = new LongAdder(); // that carried this kind
    final LongAdder requests = new LongAdder();
    final LongAdder messages = new LongAdder();
    final LongAdder savedCommits = new LongAdder();
    final LongAdder savedWaitNanos = new LongAdder();
  }

  public CommandMeters() {
    for (var kind : CommandKind.values()) {
      byKind.put(kind, new Counters());
    }
  }

  void countArrived(Command command, long nanoTime) {
    command.arrivedNanos = nanoTime;
    byKind.get(command.kind).arrived.increment();
  }

  void countAdmitted(Command command, int batchRounds, long nanoTime) {
    command.admittedNanos = nanoTime;
    command.batchRounds = batchRounds;
    var counters = byKind.get(command.kind);
    counters.admitted.increment();
    counters.waitNanos.add(Math.max(0, nanoTime - command.arrivedNanos));
  }

  void countRefused(Command command) {
    byKind.get(command.kind).refused.increment();
  }

  /**
   * Counts a commit. Had each of its n rounds been a commit, a command would have spent only 1/n of
   * this time in a commit. The rest would have been a wait in the inbox, and counts as saved.
   */
  public void committed(List<Command> commands, long nanoTime) {
    var kinds = EnumSet.noneOf(CommandKind.class);
    for (var command : commands) {
      var counters = byKind.get(command.kind);
      counters.requests.increment();
      counters.messages.add(command.messages);
      boolean isFirstOfKind = kinds.add(command.kind);
      int extraRounds = command.batchRounds - 1;
      if (extraRounds > 0) {
        counters.savedCommits.add(isFirstOfKind ? extraRounds : 0);
        counters.savedWaitNanos.add(
            (nanoTime - command.admittedNanos) * extraRounds / command.batchRounds);
      }
    }
    kinds.forEach(kind -> byKind.get(kind).commits.increment());
  }

  public Metering.Commands read(CommandKind kind) {
    var counters = byKind.get(kind);
    // Departures are read before arrivals, so that the difference is never too low.
    long left = counters.admitted.sum() + counters.refused.sum();
    long waiting = Math.max(0, counters.arrived.sum() - left);
    return new Metering.Commands(
        waiting,
        counters.admitted.sum(),
        counters.waitNanos.sum(),
        counters.commits.sum(),
        counters.requests.sum(),
        counters.messages.sum(),
        counters.savedCommits.sum(),
        counters.savedWaitNanos.sum());
  }
}
