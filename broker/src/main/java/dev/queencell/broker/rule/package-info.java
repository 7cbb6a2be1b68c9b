/**
 * Holds the rules that need only their arguments: acknowledgements, visibility, retention,
 * deduplication and queue options.
 */
package dev.queencell.broker.rule;
