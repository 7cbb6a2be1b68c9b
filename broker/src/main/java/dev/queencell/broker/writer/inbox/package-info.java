/**
 * Decides which commands the writer thread takes next, and how long it lets them accumulate for a
 * commit; begin with {@code Inbox}. Does not depend on the state of queues.
 *
 * <p>A <em>command</em> is a request as the writer processes it. A <em>batch</em> is the commands
 * that it takes for one commit, in <em>turns</em> of one tenant each. The <em>pace</em> makes it
 * <em>pause</em> before a batch, so that commits take only a share of the CPU.
 */
package dev.queencell.broker.writer.inbox;
