package dev.queencell.client;

import dev.queencell.client.internal.work.ConsumerRequests;

/**
 * The result of {@link QueenClient#ackAndPop}: the outcome of the acks, and the next messages.
 *
 * @param repeated the proxy has sent the request twice, as after a restart of the broker, so the
 *     first attempt may have applied the acks that are refused now
 * @param popped empty when there was no message, when an ack was refused before one came, and when
 *     no pop was made
 * @param popRefused empty when the pop was made; else the code of the server's refusal, such as
 *     {@code rate_limited}, or {@link #NOT_SENT}. A {@link QueenClient#pop} then gets the messages
 *     or the full error
 */
public record AckAndPopResult(
    AckResult acked, boolean repeated, PopResult popped, String popRefused) {
  /** The acks were sent alone, because this pop can't be combined with them. */
  public static final String NOT_SENT = ConsumerRequests.AckedPop.NOT_SENT;
}
