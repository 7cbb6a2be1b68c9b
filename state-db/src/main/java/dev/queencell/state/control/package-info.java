/**
 * The control plane's rules for changing tenants, clusters, cells, plans and keys. Every change is
 * one transaction that also writes its audit row and its entry in the change feed ({@link
 * dev.queencell.state.control.TransactionRunner}). The rules are functions of that transaction.
 * Calls are idempotent: a repeat returns the same result and writes nothing.
 *
 * <p>Independent of HTTP routes; errors are {@code HttpProblem}s with the control plane's codes.
 */
package dev.queencell.state.control;
