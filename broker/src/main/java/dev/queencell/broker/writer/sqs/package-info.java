/**
 * The writer's commands that only the SQS-compatible API needs: creating queues, sending, counting,
 * and <em>move tasks</em>, which take messages out of a dead-letter queue. An SQS queue is a queue
 * with a lease for each message, so the package {@code jobs} receives and deletes them, as the
 * consumer group {@code QUEUE_MODE}. Its partitions are the message groups of a FIFO queue, or else
 * one for each delay. An <em>entry</em> is a stored key that expires (is <em>due</em>). A command
 * that lacks one returns, and runs again once it is read. The partitions that it names ({@code
 * namePartitions}) are loaded before it runs, and {@code finish} responds after the commit.
 */
package dev.queencell.broker.writer.sqs;
