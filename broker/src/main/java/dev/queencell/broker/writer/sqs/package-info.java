/**
 * The writer's commands that only the SQS-compatible API needs: sends, receipt handles, move tasks,
 * and the creation of SQS queues.
 */
package dev.queencell.broker.writer.sqs;
