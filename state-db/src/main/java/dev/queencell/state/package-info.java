/**
 * The tenant-state service keeps tenants, their clusters, plans and keys, and a log of changes.
 *
 * <p>Packages point one way: {@code http} to {@code control} and {@code edge}, those to {@code
 * policy} and {@code store}. Knows nothing of messages.
 */
package dev.queencell.state;
