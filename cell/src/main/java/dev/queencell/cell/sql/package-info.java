/**
 * Replaces {@code psql} on machines without one: runs statements over JDBC and prints their
 * results.
 *
 * <p>Independent of any schema; the only meta-command is {@code \q}.
 */
package dev.queencell.cell.sql;
