/**
 * Serves the control plane (the operator's API) under {@code /api/cp} and the proxy's API under
 * {@code /api/edge}. Routes check tokens and input, then run a rule in a transaction or return the
 * rows of a query. The rules themselves are in other packages.
 */
package dev.queencell.state.http;
