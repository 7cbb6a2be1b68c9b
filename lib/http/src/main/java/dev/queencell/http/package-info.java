/**
 * The HTTP layer of all services. This package has headers and status codes. Dependencies point one
 * way: {@code server}, {@code link}, {@code selector} and {@code tls}, this package.
 *
 * <p>The module contains no routes and no plans: those are in the module {@code api}.
 *
 * <p>It relies on these internals of Jetty, whose version is pinned apart from Javalin's:
 *
 * <ul>
 *   <li>{@code selector} extends Jetty's connector and selector. It runs a selector's own tasks
 *       before each wait, and chooses the selector of an outbound connection.
 *   <li>A link changes its selector by closing its endpoint without closing the socket.
 *   <li>{@code JettyBridge} treats Jetty's request for more bytes as the end of a request.
 *   <li>Jetty's connections must use no buffer pool. After a malformed head, Jetty can write into a
 *       buffer that it has released, and those bytes would begin another client's request.
 * </ul>
 */
package dev.queencell.http;
