/**
 * Deletes tenants, accounts, and rows that have outlived their use. For a tenant, a job that
 * survives restarts empties its namespace at the broker, then deletes its rows here. Usage and
 * audit rows stay.
 */
package dev.queencell.state.purge;
