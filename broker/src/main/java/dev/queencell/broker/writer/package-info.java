/**
 * Holds the writer, the thread that owns all queues, decides about them, and makes one commit at a
 * time. Its decisions are divided among <em>rooms</em>, the packages below this one. {@code
 * WriterParts} wires them together; no room knows this package. Only the writer's thread uses the
 * classes of a room, unless their comments say otherwise.
 *
 * <p>No other package sees a room. Other threads use the package {@code calls}, which reaches the
 * loop ({@code Writer}) through {@link dev.queencell.broker.writer.WriterCalls}.
 */
package dev.queencell.broker.writer;
