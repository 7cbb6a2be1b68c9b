/**
 * The HTTP routes for a tenant's monitoring: its metrics and its incidents. Stores nothing and
 * sends no notifications.
 */
package dev.queencell.broker.monitor;
