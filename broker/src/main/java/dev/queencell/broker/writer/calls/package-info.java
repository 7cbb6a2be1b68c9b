/**
 * The API through which other threads call the writer thread, with one class for each subject. The
 * calls take and return the immutable values of the package {@code engine}, and never expose the
 * writer's mutable state.
 */
package dev.queencell.broker.writer.calls;
