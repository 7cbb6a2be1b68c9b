package dev.queencell.broker.engine;

import java.time.Instant;

/**
 * The result of extending a lease.
 *
 * @param renewed leases that live longer now
 * @param expiresAt the earliest of their ends; null when none was renewed
 */
public record ExtendOutcome(int renewed, Instant expiresAt) {}
