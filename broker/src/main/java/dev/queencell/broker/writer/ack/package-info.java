/**
 * Decides what an acknowledgement does: first without changing anything, so that a transaction can
 * still be refused, and then applied.
 */
package dev.queencell.broker.writer.ack;
