/**
 * Holds the writer, its memory and its kinds of work. The writer is the thread that owns all
 * queues, decides about them, and makes one commit at a time.
 *
 * <p>Other threads call the writer through {@link dev.queencell.broker.writer.WriterCalls}.
 */
package dev.queencell.broker.writer;
