/**
 * The transport: connections, TLS, the pool, and the pacing and retries that all requests share.
 * Start at {@code Requests}. Knows no route.
 */
package dev.queencell.client.internal.http;
