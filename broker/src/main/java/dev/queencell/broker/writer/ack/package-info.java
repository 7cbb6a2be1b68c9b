/**
 * Processes acknowledgements in two phases: decides them without changing anything, so that a
 * transaction can still be refused, and then applies them.
 */
package dev.queencell.broker.writer.ack;
