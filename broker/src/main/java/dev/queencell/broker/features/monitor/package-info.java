/**
 * The HTTP routes for a tenant's monitoring: its metrics and its incidents, such as stalled
 * consumer groups and new dead letters. Stores nothing and sends no notifications.
 */
package dev.queencell.broker.features.monitor;
