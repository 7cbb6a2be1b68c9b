/**
 * Computes a tenant's effective status from two statuses, and its limits from a plan and overrides.
 * Only these pure functions decide either.
 */
package dev.queencell.state.policy;
