/**
 * TLS for a listener: the certificate and its renewal, the choice of the library, and the CPU time
 * of handshakes. Knows nothing of requests.
 */
package dev.queencell.http.tls;
