/**
 * Pure functions that compute a cluster's effective status from its own and its tenant's status,
 * and its limits from a plan and overrides.
 */
package dev.queencell.state.policy;
