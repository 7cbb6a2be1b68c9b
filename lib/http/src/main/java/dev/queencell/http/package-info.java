/**
 * The HTTP layer of all services. This package has headers, status codes and a blocking client.
 * Dependencies point one way: {@code server}, {@code link}, {@code selector} and {@code tls}, this
 * package.
 *
 * <p>The module contains no routes and no plans: those are in the module {@code api}.
 */
package dev.queencell.http;
