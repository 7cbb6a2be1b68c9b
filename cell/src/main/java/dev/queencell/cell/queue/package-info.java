/**
 * The command behind {@code tools/queue.sh}: looks into queues and recovers them, by the routes
 * that the console uses. It never reads a home or a database.
 */
package dev.queencell.cell.queue;
