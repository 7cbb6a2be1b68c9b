/**
 * Moves requests and answers. This package has headers, status codes and a blocking client.
 * Dependencies point one way: {@code server}, {@code link}, {@code selector}, this package.
 *
 * <p>The module knows no route and no plan: those are in the module {@code api}.
 */
package dev.queencell.http;
