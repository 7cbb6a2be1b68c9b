/**
 * Serves the control plane under {@code /api/cp} and the proxy's API under {@code /api/edge}.
 * Checks tokens and input, then opens a transaction for a rule, or answers the rows of a statement.
 * Decides nothing itself.
 */
package dev.queencell.state.http;
