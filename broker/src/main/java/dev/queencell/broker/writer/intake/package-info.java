/**
 * Decides whether a new message is appended, and whose producers a full cell slows. Knows no
 * consumer.
 */
package dev.queencell.broker.writer.intake;
