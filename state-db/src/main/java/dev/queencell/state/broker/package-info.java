/**
 * Clients for a cluster's broker, used by the control plane (the operator's API) and to delete a
 * tenant's data, and the probes of cells.
 */
package dev.queencell.state.broker;
