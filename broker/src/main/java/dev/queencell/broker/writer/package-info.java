/**
 * The writer: the single thread that owns the state of all queues, makes every decision about them,
 * and stores the decisions with one group commit at a time. Each subpackage handles one subject,
 * such as pops or acknowledgements. {@code WriterParts} wires them together; none depends on this
 * package. Only the writer thread uses their classes, unless a class comment says otherwise.
 *
 * <p>Code outside the writer uses only the subpackage {@code calls}, which reaches the loop ({@code
 * Writer}) through {@link dev.queencell.broker.writer.WriterCalls}.
 */
package dev.queencell.broker.writer;
