/**
 * Decides which tenants have their queues in memory, loads them from PostgreSQL, and unloads them.
 * It makes no decision about messages.
 */
package dev.queencell.broker.writer.residency;
