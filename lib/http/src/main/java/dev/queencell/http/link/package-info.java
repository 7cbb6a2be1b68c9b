/**
 * The transport from proxy to broker: a non-blocking client that runs on the selector threads and
 * calls over HTTP/1.1 or over a multiplexed connection (a link), and both ends of the link
 * protocol. Never inspects a body.
 */
package dev.queencell.http.link;
