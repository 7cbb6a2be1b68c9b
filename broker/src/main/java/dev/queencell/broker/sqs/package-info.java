/**
 * The SQS front: reads both wire protocols of Amazon SQS, checks each action's parameters, and asks
 * the engine. {@link dev.queencell.broker.sqs.SqsFront} is the entry. The front keeps no message
 * and no lease, and checks no signature: the proxy does that.
 */
package dev.queencell.broker.sqs;
