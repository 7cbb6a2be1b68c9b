/**
 * The management API of consumer groups: shows their subscriptions and lag, also as metrics; moves
 * their cursors, unblocks a group that is stuck on one message, and deletes groups.
 *
 * <p>A group's starting offset is not decided here, but by the broker's writer thread at its first
 * pop.
 */
package dev.queencell.broker.api.groups;
