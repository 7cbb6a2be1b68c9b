/**
 * The load mode {@code neighbours}, which tests tenant isolation: it runs quiet tenants beside one
 * heavy tenant at a time, and measures their latency and errors. It creates its own tenants in a
 * local cell, and deletes them again. Heavy tenants send what the client library never would, so
 * this package makes its own HTTP requests.
 */
package dev.queencell.loader.neighbours;
