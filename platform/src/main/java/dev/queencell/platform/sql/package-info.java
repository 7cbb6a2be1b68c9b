/**
 * PostgreSQL as all services use it: sessions on the primary among several hosts, commits that a
 * synchronous standby has confirmed, statements by name from {@code .sql} resources, values as
 * parameters, rows as records. Keeps no pool and knows no service's tables.
 */
package dev.queencell.platform.sql;
