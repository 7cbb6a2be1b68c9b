/**
 * Serves sockets, and requests without a thread of their own, on a server's selector threads.
 * Overrides Jetty's connector and end point. Never blocks a selector.
 */
package dev.queencell.http.selector;
