/**
 * Deletes tenants, accounts and obsolete rows. For a tenant, a job that survives restarts deletes
 * its data at the broker, then its rows here. Its usage and audit rows outlive it.
 */
package dev.queencell.state.purge;
