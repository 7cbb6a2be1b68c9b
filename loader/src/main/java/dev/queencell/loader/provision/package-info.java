/**
 * Creates the tenants of load tests through the tenant-state service, and keeps their API keys in a
 * file. Never deletes a tenant or a key.
 */
package dev.queencell.loader.provision;
