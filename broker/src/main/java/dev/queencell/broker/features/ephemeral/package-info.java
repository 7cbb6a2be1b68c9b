/**
 * Ephemeral queues, whose messages live only in the active broker's heap. The options of declared
 * queues are stored, but never a message; pushes, pops and acknowledgements never reach the
 * database.
 */
package dev.queencell.broker.features.ephemeral;
