/**
 * Shows the subscriptions and lag of consumer groups, moves their cursors, and deletes groups.
 *
 * <p>The writer decides a group's start at its first pop.
 */
package dev.queencell.broker.groups;
