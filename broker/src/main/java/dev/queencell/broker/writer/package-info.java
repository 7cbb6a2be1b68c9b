/**
 * The writer: the single thread that owns the state of all queues, makes every decision about them,
 * and stores the decisions with one group commit at a time. This package has the loop ({@code
 * Writer}), its terms, and the wiring. Other code reaches it through the subpackage {@code calls}
 * and {@code WriterCalls}. Every other subpackage is one feature, and uses nothing of this package.
 * Only the writer thread uses their classes, unless a class comment says otherwise.
 *
 * <p>A request is a <em>command</em> here. Each <em>pass</em> of the loop takes commands from the
 * inbox, in <em>turns</em> of one tenant each, decides them in memory, adds their rows to the
 * <em>open commit</em>, and closes it; the responses leave once it is durable. A command that needs
 * stored data waits while another thread reads it, and is then <em>resumed</em>: it runs again from
 * its start. It may be retried in another term, so it gets its components only as arguments.
 *
 * <p>All state belongs to one <em>term</em>, a period in which this broker owns the database. Each
 * has a new <em>epoch</em>, which <em>fences</em> earlier ones off from writing. A failed commit
 * ends the term, and is <em>in doubt</em> if its outcome is unknown; the next term loads the state
 * anew, and finds out. Meanwhile pushes may be <em>spooled</em> to the local disk.
 *
 * <p>A tenant is <em>unloaded</em> while memory has only a <em>summary</em> of its queues, and
 * <em>moves</em> when its rows go to another broker. A <em>segment</em> is one row of a partition's
 * messages, a <em>cursor</em> is a consumer group's position in them, and <em>entries</em> are
 * key-value pairs and timers. A <em>pop</em> asks for messages, and is <em>parked</em> while it
 * waits. A <em>target</em> is an HTTP endpoint to which messages are delivered.
 */
package dev.queencell.broker.writer;
