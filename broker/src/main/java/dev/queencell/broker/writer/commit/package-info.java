/**
 * Closes the <em>open commit</em>, which holds the rows of all that the writer has decided since
 * the last one, and makes it durable; begin with {@code Committer}. It seals each partition's new
 * messages into one row (a <em>segment</em>), adds the changed cursors (positions of consumer
 * groups), sends the commit, and then releases the responses. Rows of partitions and cursors may
 * lag, until a <em>checkpoint</em> brings them up to date. A <em>term</em> is one period in which
 * this broker owns the database.
 */
package dev.queencell.broker.writer.commit;
