/**
 * What broker and proxy tell each other about targets, the HTTP endpoints to which the messages of
 * queues are delivered. The broker keeps their state, and the proxy's deliverer calls them.
 */
package dev.queencell.api.targets;
