package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.platform.Counts;
import java.util.ArrayDeque;
import java.util.List;

/**
 * One tenant's commands in the writer's {@link Inbox}. They leave {@code line} in FIFO order. It
 * has only about a commit's worth of pushes; further ones wait {@code aside}, in order, so that
 * other commands overtake them and no commit has to scan them. Guarded by the inbox's lock.
 */
final class TenantCommands {
  private static final int PUSHES_AHEAD_MAX = 256; // These two bound the pushes in the line.
  private static final long PUSH_BYTES_AHEAD_MAX = 1024 * 1024;

  private final ArrayDeque<Command> line = new ArrayDeque<>();
  private final ArrayDeque<Command> aside = new ArrayDeque<>(0);
  private int pushesInLine;
  private long pushBytesInLine;

  void add(Command command) {
    if (command.kind == CommandKind.PUSH) {
      aside.add(command); // always, so that it passes no earlier push
      lineUpPushes();
    } else {
      line.add(command);
    }
  }

  Command remove() {
    var command = line.remove();
    countOut(command);
    lineUpPushes();
    return command;
  }

  /**
   * Takes commands until one exceeds {@code bytesMax} in all, and returns their bytes. From there
   * on it takes only pops and acknowledgements, of any size: others may rely on all before them.
   */
  long pollSmall(List<Command> into, int commandsMax, long bytesMax) {
    long taken = 0;
    boolean isOverBudget = false;
    int end = into.size() + commandsMax;
    for (var commands = line.iterator(); commands.hasNext() && into.size() < end; ) {
      var command = commands.next();
      isOverBudget |= taken + command.bytes > bytesMax;
      if (!isOverBudget || command.kind == CommandKind.POP || command.kind == CommandKind.ACK) {
        commands.remove();
        countOut(command);
        into.add(command);
        taken += command.bytes;
      }
    }
    lineUpPushes();
    return taken;
  }

  private void countOut(Command command) {
    if (command.kind == CommandKind.PUSH) {
      pushesInLine = Counts.add(pushesInLine, -1, "a tenant's waiting pushes");
      pushBytesInLine = Counts.add(pushBytesInLine, -command.bytes, "a tenant's waiting bytes");
    }
  }

  private void lineUpPushes() {
    while (!aside.isEmpty()
        && pushesInLine < PUSHES_AHEAD_MAX
        && pushBytesInLine < PUSH_BYTES_AHEAD_MAX) {
      var push = aside.remove();
      line.add(push);
      pushesInLine++;
      pushBytesInLine += push.bytes;
    }
  }

  /** Pushes are aside only while the line has commands. */
  boolean isEmpty() {
    return line.isEmpty();
  }

  void addAllTo(List<Command> commands) {
    commands.addAll(line);
    commands.addAll(aside);
  }
}
