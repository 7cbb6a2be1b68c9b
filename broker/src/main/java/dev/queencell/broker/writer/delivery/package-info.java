/**
 * What all ways of delivery have in common, and the interface that hides them; begin with {@code
 * Leasing}. The packages {@code span} and {@code jobs} implement it.
 *
 * <p>{@code Cursors} creates a cursor, and {@code Subscriptions} places it at its start. {@code
 * markDirty} has it stored; {@code markReady} and {@code followHead} queue it for pops, in its
 * group's {@code Rotation}. A pop collects offers from some cursors in a {@code Basket}, and leases
 * their messages only when it takes them. {@code DeadLetterFiling} stores what a group gives up on.
 *
 * <p>Everything here runs on the writer thread. A cold read runs on another, and its callback must
 * expect that the cursor has changed meanwhile.
 */
package dev.queencell.broker.writer.delivery;
