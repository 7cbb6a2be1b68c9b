/**
 * The Java client of a Queen Cell broker, direct or through the proxy.
 *
 * <p>Contains the HTTP requests for messages, their bodies and typed failures, and the consume loop
 * with its lease renewals. Never interprets a payload: payloads are JSON bytes, which a {@link
 * dev.queencell.client.Codec} turns into values. Start at {@link dev.queencell.client.QueenClient}.
 *
 * <p>In the public API, only what is marked {@code @Nullable} may be null. Internal code says so in
 * its comments.
 */
@NullMarked
package dev.queencell.client;

import org.jspecify.annotations.NullMarked;
