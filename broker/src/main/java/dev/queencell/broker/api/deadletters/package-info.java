/**
 * Lists, replays and deletes dead letters, the messages that a consumer group failed to process.
 *
 * <p>The broker's writer thread, not this package, decides when a message becomes a dead letter.
 */
package dev.queencell.broker.api.deadletters;
