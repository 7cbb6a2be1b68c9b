/**
 * Replaces {@code psql} on machines without one: runs statements over JDBC and prints their
 * results.
 *
 * <p>Knows no schema, and no meta-command but {@code \q}.
 */
package dev.queencell.cell.sql;
