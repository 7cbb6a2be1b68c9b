/**
 * Reads what the proxy must know of an SQS request: its signature, its action, and the few
 * parameters on which limits depend. The broker validates all parameters. Knows no tenant and no
 * limit.
 */
package dev.queencell.proxy.sqs;
