/**
 * The proxy's side of SQS: checks a call's signature, reads its action and the few parameters on
 * which limits depend, and hands it to the edge as a route. Words refusals as SQS does. The broker
 * validates all parameters.
 */
package dev.queencell.proxy.sqs;
