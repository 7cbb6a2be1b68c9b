/**
 * Reads a measured point's files and sums up a span of the point. A missing or broken file never
 * fails a report: the report names the file and omits its data.
 */
package dev.queencell.measure.point;
