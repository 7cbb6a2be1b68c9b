/**
 * What a tenant's monitoring reads: its metrics and its incidents. Stores nothing and notifies
 * nobody.
 */
package dev.queencell.broker.monitor;
