package dev.queencell.client;

/**
 * The confirmation that a sent message is durable, or {@linkplain PushStatus#DEFERRED deferred}.
 *
 * @param transactionId the message's deduplication key: the sender's own, or the one that the
 *     producer generated
 * @param status never {@code FAILED}; {@code DUPLICATE} also when the producer's own earlier
 *     attempt stored the message
 */
public record Receipt(String transactionId, PushStatus status) {}
