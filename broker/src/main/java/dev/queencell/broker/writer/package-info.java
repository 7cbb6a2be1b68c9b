/**
 * The writer: the single thread that owns the state of all queues, makes every decision about them,
 * and stores the decisions with one group commit at a time. This package has the loop ({@code
 * Writer}, {@code CommandDispatcher}), its terms ({@code Term}, {@code TermRunner}), and the wiring
 * ({@code WriterParts}). Each subpackage is one feature, and uses nothing of this package. Only the
 * writer thread uses their classes, unless a class comment says otherwise.
 *
 * <p>A request is a <em>command</em> here. Each <em>pass</em> of the loop decides the waiting
 * commands in memory, adds their rows to the <em>open commit</em>, and closes it; the responses
 * leave once it is durable. A command that needs stored data waits while another thread reads it,
 * and is then <em>resumed</em>: it runs again from its start. It may be retried in another term, so
 * it keeps no component, and gets them as arguments.
 *
 * <p>All state belongs to one <em>term</em>, a period in which this broker owns the database. A
 * failed commit ends the term, and is <em>in doubt</em> if its outcome is unknown; the next term
 * loads the state anew, and finds out. A tenant <em>moves</em> when its rows go to another broker.
 *
 * <p>Other code calls the subpackage {@code calls}, which reaches the loop through {@link
 * dev.queencell.broker.writer.WriterCalls}.
 */
package dev.queencell.broker.writer;
