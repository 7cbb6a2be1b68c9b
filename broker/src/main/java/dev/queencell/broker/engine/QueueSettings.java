package dev.queencell.broker.engine;

import tools.jackson.databind.node.ObjectNode;

/**
 * What a configure request sets for one queue.
 *
 * @param namespace null or empty keeps the queue's value, as for {@code task}
 * @param options the body's option object: absent keeps, null resets, a value sets
 * @param replace also resets what the request leaves out
 */
public record QueueSettings(
    String queue, String namespace, String task, ObjectNode options, boolean replace) {}
