/**
 * The only access to the tenant-state database: connection pool, schema, named SQL statements and
 * transactions.
 *
 * <p>Has no tenant logic; the rules are in {@code control} and {@code policy}.
 */
package dev.queencell.state.store;
