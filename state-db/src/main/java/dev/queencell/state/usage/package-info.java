/**
 * Counts every usage batch once, sums usage by day and month, and applies the quotas on monthly
 * messages and retained bytes. Announces blocks to the proxy.
 *
 * <p>Independent of HTTP routes and permissions.
 */
package dev.queencell.state.usage;
