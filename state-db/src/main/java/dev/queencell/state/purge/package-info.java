/**
 * Deletes tenants, accounts and obsolete rows. For a tenant, a job that survives restarts deletes
 * its data at the broker, then its rows here. Usage and audit rows are kept.
 */
package dev.queencell.state.purge;
