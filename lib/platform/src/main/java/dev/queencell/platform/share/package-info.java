/**
 * The three ways in which a process divides something among its tenants: a {@link
 * dev.queencell.platform.share.Budget} for amounts, a {@link
 * dev.queencell.platform.share.FairQueue} for turns, and a {@link
 * dev.queencell.platform.share.Throttle} for rates.
 *
 * <p>Never blocks, starts a thread or reads a clock: callers pass the time and do the waiting.
 * Keeps nothing for a tenant that holds nothing and waits for nothing.
 */
package dev.queencell.platform.share;
