/**
 * Decides when old segments and empty partitions are deleted. Reads and deletes no row; the
 * retention thread does that.
 */
package dev.queencell.broker.writer.retention;
