/**
 * The Java client of Queen Cell. Most programs need only these calls of a {@link
 * dev.queencell.client.QueenClient}:
 *
 * {@snippet :
 * var queen = QueenClient.fromEnvironment(); // QUEEN_URL and QUEEN_KEY
 * queen.send("sales", new Order(42)); // returns once the job is durable
 * queen.send(NewMessage.of("sales", new Order(43)).partition("ann")); // ordered within "ann"
 * queen.work("sales", "billing", Order.class, job -> bill(job.payload())).keepAlive();
 * }
 *
 * <p>A handler that returns completes its job. One that throws fails it, and the job is retried.
 * Delivery is at least once, so handlers must be idempotent.
 *
 * <ul>
 *   <li>{@link dev.queencell.client.NewMessage} adds a delay, headers or a deduplication id.
 *   <li>{@link dev.queencell.client.Consumption.Settings} adds threads or a time limit to a worker.
 *   <li>{@link dev.queencell.client.Producer} sends without blocking.
 *   <li>{@link dev.queencell.client.Codec} changes the format of payloads.
 * </ul>
 *
 * <p>Only what is marked {@code @Nullable} may be null. The packages under {@code internal} are not
 * part of the API.
 */
@NullMarked
package dev.queencell.client;

import org.jspecify.annotations.NullMarked;
