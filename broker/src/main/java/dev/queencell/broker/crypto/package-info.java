/**
 * Encrypts payloads at rest, for encrypted queues and for the spool.
 *
 * <p>{@link dev.queencell.broker.crypto.PayloadCipher} is the entry point. Knows nothing of queues:
 * the caller decides whether to seal a payload.
 */
package dev.queencell.broker.crypto;
