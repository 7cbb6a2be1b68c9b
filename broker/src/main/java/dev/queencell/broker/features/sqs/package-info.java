/**
 * The broker's Amazon SQS API: parses both wire protocols, validates each action's parameters, and
 * calls the engine. {@link dev.queencell.broker.features.sqs.SqsFront} is the entry point. This
 * package stores no messages or leases, and leaves the checking of request signatures to the proxy.
 */
package dev.queencell.broker.features.sqs;
