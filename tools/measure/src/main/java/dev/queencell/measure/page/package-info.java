/**
 * Writes the benchmark report: an HTML page, and Markdown for a pull request. Every text that comes
 * from a file is escaped here and nowhere else; an unknown number is a dash.
 */
package dev.queencell.measure.page;
