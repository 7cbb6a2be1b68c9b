/**
 * Shows the subscriptions and lag of consumer groups, also as metrics; moves their cursors, gets a
 * group past one message, and deletes groups.
 *
 * <p>The writer decides a group's start at its first pop.
 */
package dev.queencell.broker.groups;
