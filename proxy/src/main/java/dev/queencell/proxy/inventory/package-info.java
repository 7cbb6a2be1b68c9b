/**
 * Reads each cluster's queues and storage from its broker periodically, and reports them to the
 * tenant state. Decides nothing.
 */
package dev.queencell.proxy.inventory;
