/**
 * Divides what all tenants of a broker share: heap for requests under way, and turns at long work.
 *
 * <p>Knows tenants by their id alone, and nothing of the work that they do.
 */
package dev.queencell.broker.share;
