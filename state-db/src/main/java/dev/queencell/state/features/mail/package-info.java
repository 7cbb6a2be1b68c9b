/**
 * Sends the one-time links and notices in the outbox table by mail. Other packages decide when a
 * notice is due.
 */
package dev.queencell.state.features.mail;
