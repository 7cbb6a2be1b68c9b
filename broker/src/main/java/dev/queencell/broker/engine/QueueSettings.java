package dev.queencell.broker.engine;

import java.util.List;
import tools.jackson.databind.node.ObjectNode;

/**
 * What a configure request sets for one queue.
 *
 * @param namespace null or empty keeps the queue's value, as for {@code task}
 * @param options the body's option object: absent keeps, null resets, a value sets
 * @param replace also resets what the request leaves out
 */
public record QueueSettings(
    String queue, String namespace, String task, ObjectNode options, boolean replace) {
  /** The queue that the request creates unless it exists. */
  public List<Destination> destinations() {
    return List.of(new Destination(queue, null));
  }
}
