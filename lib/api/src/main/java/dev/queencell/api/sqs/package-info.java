/**
 * Defines the Amazon SQS wire format once, for the broker and the proxy: its two protocols, the
 * table of actions, the errors, and the headers between the two services. Parses no parameters and
 * serves no request itself.
 */
package dev.queencell.api.sqs;
