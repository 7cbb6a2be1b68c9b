/**
 * Writes and parses the payloads of test messages: a stamp with the message's identity and
 * timestamps, and filler text. Deliveries are verified elsewhere.
 */
package dev.queencell.loader.payload;
