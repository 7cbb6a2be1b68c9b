/**
 * Holds the clusters, keys and sessions of the tenant-state service. Follows the changes that the
 * service announces, and keeps entries for a grace time while the service is away. Decides nothing
 * about requests.
 */
package dev.queencell.proxy.directory;
