/**
 * Closes the open commit, and makes it durable; begin with {@code Committer}. It seals each
 * partition's new messages into a segment, adds the changed cursors, sends the commit, and then
 * responds to its commands. Rows of partitions and cursors may lag until the next checkpoint.
 */
package dev.queencell.broker.writer.commit;
