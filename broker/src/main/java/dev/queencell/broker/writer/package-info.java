/**
 * The writer: the single thread that owns the state of all queues, makes every decision about them,
 * and stores the decisions with one group commit at a time. This package has the loop ({@code
 * Writer}), its terms, and the wiring. Other code reaches it through the subpackage {@code calls}
 * and {@code WriterCalls}. Every other subpackage is one feature, and uses nothing of this package.
 * Only the writer thread uses their classes, unless a class comment says otherwise. {@code
 * docs/contributors/writer.md} has the glossary of all these packages.
 *
 * <p>Each pass of the loop takes commands from the inbox, decides them in memory, adds their rows
 * to the open commit, and closes it; the responses leave once it is durable. A command that needs
 * stored data waits while another thread reads it, and then runs again from its start. It may be
 * retried in another term, so it gets its components only as arguments.
 *
 * <p>All state belongs to one term, whose epoch fences earlier ones off from writing. A failed
 * commit ends the term; the next one loads the state anew, and finds out whether the commit has
 * happened. Meanwhile pushes may go to the spool.
 */
package dev.queencell.broker.writer;
