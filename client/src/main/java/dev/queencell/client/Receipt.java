package dev.queencell.client;

/**
 * The answer to a sent message, which is durable now.
 *
 * @param transactionId the sender's own, or the one that the producer made
 * @param status never {@code FAILED}; {@code DUPLICATE} also when the producer's own earlier
 *     attempt stored the message
 */
public record Receipt(String transactionId, PushStatus status) {}
