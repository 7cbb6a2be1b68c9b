/**
 * The implementation of {@code tools/queue.sh}, which inspects and repairs queues through the same
 * HTTP routes as the console. It never reads a cell's home directory or a database.
 */
package dev.queencell.cell.queue;
