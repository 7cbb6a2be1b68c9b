/**
 * Caches clusters, keys and sessions from the tenant-state service. Drops an entry when the service
 * announces a change, and keeps entries for a grace time while the service is away. Decides nothing
 * about requests.
 */
package dev.queencell.proxy.directory;
