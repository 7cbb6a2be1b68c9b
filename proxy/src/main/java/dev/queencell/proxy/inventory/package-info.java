/**
 * Reads each cluster's queues and storage from its broker, on demand for a cap and periodically for
 * the storage quota, and reports them to the tenant state. Decides nothing.
 */
package dev.queencell.proxy.inventory;
