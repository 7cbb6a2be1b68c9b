/**
 * The API through which other threads call the writer thread, with one class for each subject. The
 * calls take and return the immutable values of the package {@code engine}, and never expose the
 * writer's mutable state.
 *
 * <p>A {@code Term} is one period in which this broker owns the database, with that period's
 * writer. Its {@code call} runs a task on the writer thread and waits; its {@code tell} does not
 * wait. Their first argument is the tenant whose turn the task takes, or null for the broker's own.
 *
 * <p>In a task, {@code writer} has the writer's components. Long work is several tasks
 * (<em>steps</em>), so that other tenants are served between them. A <em>cursor</em> is a consumer
 * group's position in one partition, and a <em>segment</em> is a stored batch of messages. Of an
 * <em>unloaded</em> tenant, memory has only a <em>summary</em> with its totals. {@code WriterCalls}
 * runs tasks in whichever term serves, and its {@code tell} waits.
 */
package dev.queencell.broker.writer.calls;
