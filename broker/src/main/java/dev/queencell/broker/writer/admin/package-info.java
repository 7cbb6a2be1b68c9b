/**
 * Decides what management does to queues and groups, and copies their state out as values for other
 * threads.
 */
package dev.queencell.broker.writer.admin;
