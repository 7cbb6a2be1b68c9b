/**
 * Encrypts payloads at rest, for encrypted queues, key-value state and pushes buffered on local
 * disk.
 *
 * <p>{@link dev.queencell.broker.storage.crypto.PayloadCipher} is the entry point. It does not
 * depend on queues: the caller decides whether to encrypt a payload.
 */
package dev.queencell.broker.storage.crypto;
