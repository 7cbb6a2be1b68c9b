/**
 * The tenant-state service stores tenants, their clusters, plans and API keys, and a feed of
 * changes that proxies follow.
 *
 * <p>{@code control} has the rules, {@code api} the operator's routes and {@code edge} those of the
 * proxies; {@code features} build on them. The service never reads messages.
 */
package dev.queencell.state;
