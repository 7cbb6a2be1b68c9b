package dev.queencell.broker.spool;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;

/** A destination that stores each push on the thread that waits for it. */
interface BlockingDestination extends Replay.Destination {
  List<PushOutcome> push(UUID tenant, List<PushItem> items);

  @Override
  default Supplier<List<PushOutcome>> begin(UUID tenant, List<PushItem> items) {
    return () -> push(tenant, items);
  }

  @Override
  default void together(Runnable beginning) {
    beginning.run();
  }
}
