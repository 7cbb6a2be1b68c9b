/**
 * Decides which tenants have their queues in memory, and loads and unloads them. Decides nothing
 * about messages.
 */
package dev.queencell.broker.writer.residency;
