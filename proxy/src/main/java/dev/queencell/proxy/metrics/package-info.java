/** Serves the proxy's metrics on the admin port. Only the quota and load gauges name tenants. */
package dev.queencell.proxy.metrics;
