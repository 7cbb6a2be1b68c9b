/** Reads and writes the CSV and JSON files of benchmark results. Never interprets the content. */
package dev.queencell.measure.file;
