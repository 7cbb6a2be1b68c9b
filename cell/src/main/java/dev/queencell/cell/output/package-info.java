/**
 * Prints a subcommand's output: aligned tables, JSON, CSV, and texts from the jar.
 *
 * <p>Never interprets the content.
 */
package dev.queencell.cell.output;
