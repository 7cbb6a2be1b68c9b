package dev.queencell.broker.writer.pop;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.writer.queue.Group;

/** Lets the package {@code targets} follow and limit the deliverer's pops; called for every pop. */
public interface PopHooks {
  /** False ends a new pop without messages. */
  boolean admits(PopRequest request);

  /** The most messages that a pop may take now; the group is null for a discovery pop. */
  int batchMax(PopRequest request, Group group);

  /** Whether the deliverer will pop for a group as soon as a message is due. */
  boolean hasDeliverer(Group group);

  /** Notes that an admitted pop begins to wait in a group; not called for a discovery pop. */
  void parked(PopRequest request, Group group);

  /** Notes that a pop has taken messages, once for each partition and before their commit. */
  void served(PopRequest request, Group group);

  /** Notes that a group may have a message ready, or has lost a parked pop. */
  void changed(Group group);
}
