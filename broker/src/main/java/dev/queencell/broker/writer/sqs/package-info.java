/**
 * Decides the calls of the SQS front that native clients don't have: sends, receipt handles, move
 * tasks, and the names of queues.
 */
package dev.queencell.broker.writer.sqs;
