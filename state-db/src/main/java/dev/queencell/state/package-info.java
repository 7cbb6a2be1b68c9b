/**
 * The tenant-state service stores tenants, their clusters, plans and API keys, and a feed of
 * changes that proxies follow.
 *
 * <p>Dependencies point one way: {@code http} to {@code control} and {@code edge}, those to {@code
 * policy} and {@code store}. The service never reads messages.
 */
package dev.queencell.state;
