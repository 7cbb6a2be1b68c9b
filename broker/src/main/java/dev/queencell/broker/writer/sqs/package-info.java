/**
 * The writer's commands that only the SQS-compatible API needs: creating queues, sending, counting,
 * and the tasks that move messages out of a dead-letter queue. An SQS queue is a queue with a lease
 * for each message, so the package {@code jobs} receives and deletes them, as the consumer group
 * {@code QUEUE_MODE}. Its partitions are the message groups of a FIFO queue, or else one for each
 * delay. Deduplication ids and the names of deleted queues are entries that expire.
 */
package dev.queencell.broker.writer.sqs;
