/**
 * The control plane's routes under {@code /api/cp} for tenants, clusters, keys, cells and plans. A
 * route checks its input, then runs a rule in a transaction or returns the rows of a query.
 */
package dev.queencell.state.api;
