package dev.queencell.broker.writer.pop;

import dev.queencell.broker.writer.queue.Group;

/** Shows tests of other packages where a pop waits. */
public final class ParkedPop {
  private ParkedPop() {}

  /** Null for a discovery pop. */
  public static Group groupOf(PopCommand pop) {
    return pop.group;
  }
}
