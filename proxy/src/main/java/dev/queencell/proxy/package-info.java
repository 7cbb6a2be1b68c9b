/**
 * The multi-tenant proxy in front of the brokers: checks each request's permissions and limits, and
 * streams the request to its cluster's broker.
 *
 * <p>{@code edge} has a request's path, and uses the other packages; {@code features} build on it.
 */
package dev.queencell.proxy;
