/**
 * Periodically reads each cluster's queues and stored bytes from its broker, and reports them to
 * the tenant-state service. Enforces no limit.
 */
package dev.queencell.proxy.inventory;
