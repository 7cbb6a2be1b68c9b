package dev.queencell.broker.writer.pop;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.writer.queue.Group;

/** Lets a feature that pops for others follow and limit its own pops. {@code targets} does. */
public interface PopHooks {
  /** False ends a new pop without messages. */
  boolean admits(PopRequest request);

  /** The most messages that a pop may take now; the group is null for a discovery pop. */
  int batchMax(PopRequest request, Group group);

  /** Whether the feature will pop for a group as soon as a message is due. */
  boolean popsFor(Group group);

  void parked(PopRequest request, Group group);

  void served(PopRequest request, Group group);

  /** Notes that a group may have a message ready, or has lost a parked pop. */
  void changed(Group group);
}
