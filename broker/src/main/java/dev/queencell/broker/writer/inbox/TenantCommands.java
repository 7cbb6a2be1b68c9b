package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.WorkKind;
import java.util.ArrayDeque;
import java.util.List;

/**
 * One tenant's commands in the {@link Inbox}. They leave in the order of their arrival, except that
 * pops and acknowledgements pass the pushes that the next commit can't take. Pushes beyond a bound
 * wait at the side, so that no commit has to search them. Pushes keep their order among themselves.
 * Guarded by the inbox's lock.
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
    if (work != null) {
      countOut(work);
      lineUpPushes();
    }
    return work;
  }

  /**
   * Takes commands of at most so many bytes together, and returns their bytes. Only pops and
   * acknowledgements pass a body that does not fit: an empty task may wait for all before it.
   */
  long pollSmall(List<Command> into, int worksMax, long bytesMax) {
    long taken = 0;
    boolean isBodyLeft = false;
    int end = into.size() + worksMax;
    for (var works = line.iterator(); works.hasNext() && into.size() < end; ) {
      var work = works.next();
      isBodyLeft |= taken + work.bytes() > bytesMax;
      if (!isBodyLeft || work.kind() == WorkKind.POP || work.kind() == WorkKind.ACK) {
        works.remove();
        countOut(work);
        into.add(work);
        taken += work.bytes();
      }
    }
    lineUpPushes();
    return taken;
  }

  private void countOut(Command work) {
    if (work.kind() == WorkKind.PUSH) {
      pushesInLine--;
      pushBytesInLine -= work.bytes();
    }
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
