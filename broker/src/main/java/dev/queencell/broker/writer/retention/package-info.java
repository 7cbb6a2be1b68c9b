/**
 * Decides when segments and empty partitions go. Reads and deletes no row; retention's own thread
 * does that.
 */
package dev.queencell.broker.writer.retention;
