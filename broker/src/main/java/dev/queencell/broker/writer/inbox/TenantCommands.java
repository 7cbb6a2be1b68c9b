package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.WorkKind;
import java.util.ArrayDeque;
import java.util.List;

/**
 * One tenant's works in the {@link Inbox}. They leave in the order of their arrival, with one
 * exception: pushes beyond a bound wait at the side, and other works pass them. A pop or an
 * acknowledgement so waits for part of one commit, however many pushes its tenant has sent. Pushes
 * keep their order among themselves. Guarded by the inbox's lock.
 */
final class TenantCommands {
  private static final int PUSHES_AHEAD_MAX = 256;
  private static final long PUSH_BYTES_AHEAD_MAX = 1024 * 1024;

  private final ArrayDeque<Command> line = new ArrayDeque<>();
  private final ArrayDeque<Command> aside = new ArrayDeque<>(0);
  private int pushesInLine;
  private long pushBytesInLine;

  void add(Command work) {
    if (work.kind() == WorkKind.PUSH) {
      aside.add(work);
      lineUpPushes();
    } else {
      line.add(work);
    }
  }

  /** Takes the next work; null when there is none. */
  Command poll() {
    var work = line.poll();
    if (work != null && work.kind() == WorkKind.PUSH) {
      pushesInLine--;
      pushBytesInLine -= work.bytes();
      lineUpPushes();
    }
    return work;
  }

  private void lineUpPushes() {
    while (!aside.isEmpty()
        && pushesInLine < PUSHES_AHEAD_MAX
        && pushBytesInLine < PUSH_BYTES_AHEAD_MAX) {
      var push = aside.remove();
      line.add(push);
      pushesInLine++;
      pushBytesInLine += push.bytes();
    }
  }

  /** Pushes wait at the side only behind others in the line. */
  boolean isEmpty() {
    return line.isEmpty();
  }

  void addAllTo(List<Command> works) {
    works.addAll(line);
    works.addAll(aside);
  }
}
