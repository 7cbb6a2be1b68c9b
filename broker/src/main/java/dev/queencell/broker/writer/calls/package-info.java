/**
 * The API through which other threads call the writer thread, with one class for each subject. The
 * calls take and return immutable values of the package {@code engine}, never the writer's state.
 *
 * <p>A {@code Term} is one period in which this broker owns the database. Its {@code call} runs a
 * task on the writer thread and awaits the commit; {@code ask}, {@code tell} and {@code start}
 * return futures. The first argument is the tenant that is loaded and whose turn the task takes;
 * null is the broker. {@code WriterCalls} runs tasks in whichever term serves, and waits, except in
 * {@code start} and {@code submit}. A refusal did nothing, unless <em>in doubt</em>.
 *
 * <p>{@code parts}, or {@code writer} in a task, has the writer's components. Idle partitions exist
 * only as rows, so {@code onPartitions} and {@code using} name those that a task needs in memory. A
 * task of {@code inSteps} reruns after each database read, until it finishes its command. Long work
 * is several tasks (<em>steps</em>), so that other tenants are served between them.
 *
 * <p>A <em>cursor</em> is a consumer group's position in one partition, a <em>segment</em> is a
 * stored batch of messages, and <em>caps</em> are the limits of a tenant's plan. Of an
 * <em>unloaded</em> tenant, memory has only a <em>summary</em> with its totals. A tenant that
 * <em>moves</em> to another broker is refused. Stored times are the broker's own, which never jump;
 * a {@code Timeline} maps them to the wall clock.
 */
package dev.queencell.broker.writer.calls;
