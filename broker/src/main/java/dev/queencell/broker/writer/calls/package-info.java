/**
 * The calls from other threads to the writer, in one class for each subject. They take and return
 * the immutable values of the package {@code engine}, and never hand out the writer's memory.
 */
package dev.queencell.broker.writer.calls;
