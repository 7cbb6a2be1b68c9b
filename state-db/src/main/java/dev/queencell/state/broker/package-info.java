/** Calls a cluster's broker for the control plane and for purges. */
package dev.queencell.state.broker;
