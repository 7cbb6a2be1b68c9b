/**
 * Changes tenants, clusters, cells, plans and keys. Every change is one transaction that also
 * writes its audit row and its entry in the change feed ({@link
 * dev.queencell.state.control.TransactionRunner}). The rules are functions of that transaction.
 * Calls are idempotent: a repeat answers the same and writes nothing.
 *
 * <p>Knows nothing of HTTP routes; refusals are {@code HttpProblem}s with the control plane's
 * codes.
 */
package dev.queencell.state.control;
