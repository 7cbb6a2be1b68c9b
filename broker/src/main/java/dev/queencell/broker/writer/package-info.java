/**
 * Holds the writer, its memory and its kinds of work. The writer is the thread that owns all
 * queues, decides about them, and makes one commit at a time.
 *
 * <p>No other package sees that memory. Each subject has one public class of named commands, such
 * as {@link dev.queencell.broker.writer.MessageCalls}, which takes and returns the immutable values
 * of the package {@code engine}. All of them reach the writer through {@link
 * dev.queencell.broker.writer.WriterCalls}.
 */
package dev.queencell.broker.writer;
