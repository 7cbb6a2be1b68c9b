/**
 * The management API of consumer groups: shows their subscriptions and lag, also as metrics; moves
 * their cursors, unblocks a group that is stuck on one message, and deletes groups.
 *
 * <p>The writer decides a group's start at its first pop.
 */
package dev.queencell.broker.groups;
