/**
 * Tracks which consumer holds which message: the cursors of the delivery modes, leases and their
 * expiry, uncompleted and delayed messages, and dead letters. Does not depend on the packages for
 * pops and acknowledgements.
 */
package dev.queencell.broker.writer.delivery;
