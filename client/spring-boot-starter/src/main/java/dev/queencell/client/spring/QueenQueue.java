package dev.queencell.client.spring;

import dev.queencell.client.QueueOptions;

/**
 * A queue that the application declares as a bean. The starter configures the queue before any
 * listener pops, because the first pop would otherwise choose its mode. A new or unchanged queue
 * needs an API key with the scopes {@code produce} and {@code consume}, and a change needs {@code
 * admin}. Without it the queue {@linkplain dev.queencell.client.QueenClient#configure may keep its
 * options}. Any other refusal stops the start, and a temporary error is retried in the background.
 */
public record QueenQueue(String name, QueueOptions options) {}
