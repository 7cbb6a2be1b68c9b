/**
 * The HTTP face of the tenant state: the control plane under {@code /api/cp} and what the edge asks
 * under {@code /api/edge}. Checks tokens and input, then opens a transaction for a rule, or answers
 * the rows of a statement; decides nothing itself.
 */
package dev.queencell.state.http;
