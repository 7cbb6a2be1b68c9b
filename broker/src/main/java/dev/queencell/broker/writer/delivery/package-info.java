/**
 * Decides who holds which message: the cursors of the modes of delivery, leases and their expiry,
 * open and deferred messages, dead letters. Knows no pop and no acknowledgement.
 */
package dev.queencell.broker.writer.delivery;
