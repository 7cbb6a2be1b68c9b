package dev.queencell.broker.engine;

import java.util.List;

/** The outcome of {@link Engine#declare}. */
public sealed interface Declared {
  /** The queue has the declared options now. */
  record Accepted(QueueView queue) implements Declared {}

  /**
   * Nothing has changed.
   *
   * @param differingOptions those in which the queue, or else a new queue's defaults, differ
   * @param changesSpanGroup the declaration would give a group of the mode "span" another mode
   */
  record Refused(List<String> differingOptions, boolean changesSpanGroup) implements Declared {}
}
