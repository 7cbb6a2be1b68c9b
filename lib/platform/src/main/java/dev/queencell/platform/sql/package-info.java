/**
 * The PostgreSQL access that all services share: connections to the primary among several hosts,
 * commits that a synchronous standby has confirmed, named statements from {@code .sql} resources,
 * and rows mapped to records. Has no connection pool, and is independent of any service's tables.
 */
package dev.queencell.platform.sql;
