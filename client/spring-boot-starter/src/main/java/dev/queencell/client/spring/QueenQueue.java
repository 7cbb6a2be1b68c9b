package dev.queencell.client.spring;

import dev.queencell.client.QueueOptions;

/**
 * A queue that the application declares as a bean. The starter configures the queue before any
 * listener pops, which needs a key with the scope {@code admin}. A failure stops the start, because
 * a listener's first pop would fix the queue's mode of delivery.
 */
public record QueenQueue(String name, QueueOptions options) {}
