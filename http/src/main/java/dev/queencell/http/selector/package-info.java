/**
 * The thread that serves all sockets of a server, and what a request that takes no thread of its
 * own can do there. Overrides Jetty's connector and end point. Never blocks that thread.
 */
package dev.queencell.http.selector;
