/**
 * The multi-tenant edge of a cell: checks each request's permissions and limits, and streams the
 * request to its cluster's broker.
 *
 * <p>Packages point one way: {@code edge} uses all others but {@code inventory}; {@code limit} uses
 * {@code directory}; {@code route}, {@code body}, {@code upstream} and {@code metrics} use no
 * other.
 */
package dev.queencell.proxy;
