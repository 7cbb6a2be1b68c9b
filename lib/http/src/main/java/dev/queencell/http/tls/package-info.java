/**
 * TLS for the HTTP server: loading and renewing the certificate, choosing the TLS library, and
 * limiting the CPU time of handshakes. Does not handle requests.
 */
package dev.queencell.http.tls;
