/**
 * The proxy's access to the brokers: their addresses, finding the active one, an HTTP client for
 * the proxy's own lookups, and the queue in which requests wait while a broker is unavailable.
 * Never decides whether a request that may have been executed is retried.
 */
package dev.queencell.proxy.upstream;
