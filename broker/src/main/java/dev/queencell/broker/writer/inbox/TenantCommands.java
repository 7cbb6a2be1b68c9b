package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.platform.Counts;
import java.util.ArrayDeque;
import java.util.List;

/**
 * One tenant's commands in the writer's {@link Inbox}. They leave in FIFO order, except that other
 * commands may overtake the pushes that don't fit into the next commit. Those pushes wait, in
 * order, in a second queue, so that no commit has to scan them. Guarded by the inbox's lock.
 */
final class TenantCommands {
  private static final int PUSHES_AHEAD_MAX = 256;
  private static final long PUSH_BYTES_AHEAD_MAX = 1024 * 1024;

  private final ArrayDeque<Command> line = new ArrayDeque<>();
  private final ArrayDeque<Command> aside = new ArrayDeque<>(0);
  private int pushesInLine;
  private long pushBytesInLine;

  void add(Command command) {
    if (command.kind == CommandKind.PUSH) {
      aside.add(command);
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
   * Takes commands of at most so many bytes together, and returns their bytes. Only pops and
   * acknowledgements pass a body that does not fit: other commands may rely on all before them.
   */
  long pollSmall(List<Command> into, int commandsMax, long bytesMax) {
    long taken = 0;
    boolean isBodyLeft = false;
    int end = into.size() + commandsMax;
    for (var commands = line.iterator(); commands.hasNext() && into.size() < end; ) {
      var command = commands.next();
      isBodyLeft |= taken + command.bytes > bytesMax;
      if (!isBodyLeft || command.kind == CommandKind.POP || command.kind == CommandKind.ACK) {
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

  /** The second queue has pushes only while the first has commands. */
  boolean isEmpty() {
    return line.isEmpty();
  }

  void addAllTo(List<Command> commands) {
    commands.addAll(line);
    commands.addAll(aside);
  }
}
