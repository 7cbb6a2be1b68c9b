/**
 * The control plane's rules for changing tenants, clusters, cells, plans and keys. A change is one
 * transaction that also writes its audit rows and any entries in the change feed ({@link
 * dev.queencell.state.control.TransactionRunner}). The rules are functions of that transaction.
 * Repeating a call writes nothing, unless it generates a key, code or link.
 *
 * <p>Independent of HTTP routes; errors are {@code HttpProblem}s with the control plane's codes.
 */
package dev.queencell.state.control;
