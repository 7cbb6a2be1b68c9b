/**
 * Decides which commands the writer thread takes next, and how long it lets them accumulate for a
 * commit; begin with {@code Inbox}. Does not depend on the state of queues.
 *
 * <p>A <em>command</em> is a request as the writer processes it: a push, a <em>pop</em> (which asks
 * for messages, and <em>parks</em> if there are none), an acknowledgement, or maintenance. A
 * <em>batch</em> is the commands for one commit, taken in <em>rounds</em> of <em>turns</em> of one
 * tenant each. The <em>pace</em> makes the writer <em>pause</em> before a batch, so that commits
 * take only a share of the CPU. A <em>term</em> is a period in which this broker owns the database;
 * a failed commit ends it. An <em>unloaded</em> tenant's queues are not in memory.
 */
package dev.queencell.broker.writer.inbox;
