/**
 * Decides whether a new message is appended to its partition (deduplication, limits, quotas), and
 * which producers are throttled under overload. Begin with {@code PushCommand}; every way to add a
 * message ends in {@code Appends}.
 *
 * <p>A message's <em>key</em> is the hash of its transaction id, and its <em>original</em> is an
 * earlier message with that key in the partition's deduplication <em>window</em>. <em>Caps</em> are
 * the limits of the tenant's plan. A <em>spooled</em> message was accepted while the database was
 * unavailable, and so is refused less readily. A producer is throttled by <em>holding</em> the
 * responses to its committed pushes.
 *
 * <p>A request is a <em>command</em>, which the single writer thread decides in memory, and adds to
 * the <em>open commit</em>; the response leaves once that is durable. A command that needs stored
 * data returns without {@code finish}, and is <em>resumed</em> after the read: it runs again from
 * its start. A <em>segment</em> is one commit's messages for one partition.
 */
package dev.queencell.broker.writer.push;
