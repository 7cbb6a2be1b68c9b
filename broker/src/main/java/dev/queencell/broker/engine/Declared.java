package dev.queencell.broker.engine;

import java.util.List;

/** The outcome of {@link Engine#declare}. */
public sealed interface Declared {
  /** The queue has the declared options now. */
  record Accepted(QueueView queue) implements Declared {}

  /** The queue is unchanged, and differs from the declaration in the named options. */
  record Refused(List<String> differingOptions) implements Declared {}
}
