/**
 * The API through which other threads call the writer thread, with one class for each subject. The
 * calls take and return immutable values of the package {@code engine}, never the writer's state.
 *
 * <p>{@code Term.call} runs a task on the writer thread and awaits the commit; {@code ask}, {@code
 * tell} and {@code start} return futures. The first argument is the tenant that is loaded and whose
 * turn the task takes; null is the broker. {@code WriterCalls} runs tasks in whichever term serves,
 * and waits, except in {@code start} and {@code submit}. A refused call has done nothing, unless it
 * is in doubt. All calls of a tenant that moves to another broker are refused.
 *
 * <p>{@code parts}, or {@code writer} in a task, has the writer's components. Idle partitions exist
 * only as rows, so {@code onPartitions} and {@code using} name those that a task needs in memory. A
 * task of {@code inSteps} reruns after each database read, until it finishes its command. Long work
 * is several tasks, so that other tenants are served between them.
 */
package dev.queencell.broker.writer.calls;
