/**
 * Lists, replays and deletes dead letters, the messages that a group gave up on.
 *
 * <p>The writer decides when a message becomes a dead letter.
 */
package dev.queencell.broker.deadletters;
