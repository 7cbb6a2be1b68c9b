/**
 * Caches the clusters, API keys and sessions of the tenant-state service. Follows the service's
 * change feed, and keeps entries for a grace period while the service is unavailable. Decides
 * nothing about requests.
 */
package dev.queencell.proxy.directory;
