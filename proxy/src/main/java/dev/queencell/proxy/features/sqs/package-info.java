/**
 * The proxy's side of SQS: checks a call's signature, reads its action and the few parameters on
 * which limits depend, and passes it as a route to the request pipeline in {@code edge}. Formats
 * refusals as SQS errors. The broker validates all parameters.
 */
package dev.queencell.proxy.features.sqs;
