/**
 * Ephemeral queues: messages that live in the owner's heap. Stores the options of declared queues,
 * and never a message; pushes, pops and acknowledgements never reach the writer.
 */
package dev.queencell.broker.ephemeral;
