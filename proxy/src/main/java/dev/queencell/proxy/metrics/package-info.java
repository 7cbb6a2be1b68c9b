/** Serves the proxy's metrics on the admin port. Only the quota gauges name tenants. */
package dev.queencell.proxy.metrics;
