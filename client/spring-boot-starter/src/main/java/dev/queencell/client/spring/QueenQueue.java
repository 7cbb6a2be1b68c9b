package dev.queencell.client.spring;

import dev.queencell.client.QueueOptions;

/**
 * A queue that the application declares as a bean. The starter configures the queue before any
 * listener pops, because the first pop fixes the queue's mode of delivery. A new or unchanged queue
 * needs a key with the scopes {@code produce} and {@code consume}, and a change needs {@code
 * admin}. A refusal stops the start, and a temporary error is retried in the background.
 */
public record QueenQueue(String name, QueueOptions options) {}
