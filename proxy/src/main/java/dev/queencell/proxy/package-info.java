/**
 * The multi-tenant proxy in front of the brokers: checks each request's permissions and limits, and
 * streams the request to its cluster's broker.
 *
 * <p>Dependencies point one way: {@code edge} uses all other packages but {@code inventory} and
 * {@code sqs}; {@code limit} uses {@code directory}; {@code route}, {@code body}, {@code upstream}
 * and {@code metrics} use no other.
 */
package dev.queencell.proxy;
