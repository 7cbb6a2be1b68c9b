/**
 * The wire format: writes request bodies, indexes responses, and maps payloads. Does no I/O. Each
 * malformed response is a {@code JacksonException}.
 */
package dev.queencell.client.internal.json;
