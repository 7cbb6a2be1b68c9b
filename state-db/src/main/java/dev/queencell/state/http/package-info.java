/**
 * The HTTP server and what all routes share: the guards of tokens, the readers of input, and the
 * JSON responses. It has no route but those of the service's health.
 */
package dev.queencell.state.http;
