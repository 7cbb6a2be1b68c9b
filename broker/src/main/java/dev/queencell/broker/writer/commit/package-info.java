/**
 * Closes the <em>open commit</em>, which holds the rows of all that the writer thread has decided
 * since the last one, and makes it durable; begin with {@code Committer}. It <em>seals</em> each
 * partition's new messages into one row (a <em>segment</em>), adds the changed <em>cursors</em>
 * (positions of consumer groups), sends the commit, and then responds to its requests
 * (<em>commands</em>). Rows of partitions and cursors may lag, until a <em>checkpoint</em> brings
 * them up to date. A <em>term</em> is one period in which this broker owns the database; a failed
 * commit ends it, and is <em>in doubt</em> if its outcome is unknown.
 */
package dev.queencell.broker.writer.commit;
