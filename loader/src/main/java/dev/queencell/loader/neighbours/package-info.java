/**
 * The mode {@code neighbours}: quiet tenants beside one heavy tenant at a time, and whether the
 * quiet ones notice. It makes its own tenants in the cell of a home, and deletes them again. Heavy
 * tenants send what the client library never would, so this package speaks HTTP itself.
 */
package dev.queencell.loader.neighbours;
