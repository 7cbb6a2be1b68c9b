/**
 * The way from proxy to broker: a client on the selector's thread, which calls over a multiplexed
 * link or over HTTP/1.1, and both ends of that link. Never looks into a body.
 */
package dev.queencell.http.link;
