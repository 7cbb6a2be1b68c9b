/**
 * The command line of {@code cell.jar}. The shell scripts start, stop and print; they call a
 * subcommand for each step that needs arithmetic, a database or control groups.
 *
 * <p>Owns the entry point. Each subcommand lives in the package of its duty, which never depends on
 * this one.
 */
package dev.queencell.cell;
