/**
 * Writes the benchmark report: an HTML page, Markdown for a pull request, and images of the charts.
 * Every text that comes from a file is escaped here and nowhere else; an unknown number is a dash.
 */
package dev.queencell.measure.page;
