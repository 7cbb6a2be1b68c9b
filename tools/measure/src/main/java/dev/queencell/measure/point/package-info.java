/**
 * Reads the result files of one benchmark run (a point), and aggregates its samples over a time
 * span. A missing or broken file never fails a report: the report names the file and omits its
 * data.
 */
package dev.queencell.measure.point;
