/**
 * TLS for the HTTP server: loading and renewing the certificate, choosing the TLS library, and
 * limiting the CPU time of handshakes. Does not handle requests.
 *
 * <p>{@code TlsConnection} assumes that Conscrypt's engine:
 *
 * <ul>
 *   <li>allocates direct memory when it gets heap buffers or several buffers, so buffers are lent
 *       to it, and each write is gathered into one;
 *   <li>closes both directions when it decrypts {@code close_notify}, so that record is deferred
 *       until the response is written;
 *   <li>frees its native memory only when it is closed and has no output left, so it is drained
 *       when the socket closes;
 *   <li>opens a pipe, so a connection counts as three file descriptors.
 * </ul>
 *
 * <p>{@code tests/bench/handshakes -abort} checks the third assumption, and {@code TlsIT} the rest.
 */
package dev.queencell.http.tls;
