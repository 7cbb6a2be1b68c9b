/**
 * The writer's commands that only the SQS-compatible API needs: creating queues, sending, counting,
 * and <em>move tasks</em>, which take messages out of a dead-letter queue. An SQS queue is a queue
 * with a lease for each message, so the package {@code jobs} receives and deletes them. Its
 * partitions are the message groups of a FIFO queue, or else one for each delay. An <em>entry</em>
 * is a stored key with an expiry. A command that lacks one returns, and runs again once it is read.
 */
package dev.queencell.broker.writer.sqs;
