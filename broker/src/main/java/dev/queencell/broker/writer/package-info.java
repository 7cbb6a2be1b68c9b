/**
 * The writer: the single thread that owns the state of all queues, makes every decision about them,
 * and stores the decisions with one group commit at a time. Each subpackage handles one subject,
 * such as pops or acknowledgements; {@code WriterParts} wires them together. Only the writer thread
 * uses their classes, unless a class comment says otherwise.
 *
 * <p>The exception is {@code calls}: the only subpackage that outside code uses, and that depends
 * on this package. It reaches the loop through {@link dev.queencell.broker.writer.WriterCalls}.
 */
package dev.queencell.broker.writer;
