/**
 * Serves sockets, and requests without a thread of their own, on a server's selector threads.
 * Extends Jetty's connector. Never blocks a selector.
 */
package dev.queencell.http.selector;
