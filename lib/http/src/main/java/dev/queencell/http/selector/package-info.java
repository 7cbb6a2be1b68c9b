/**
 * The event loops of the HTTP server, which extend Jetty's connector: they serve sockets, and the
 * requests that need no thread of their own. Nothing here blocks a selector.
 */
package dev.queencell.http.selector;
