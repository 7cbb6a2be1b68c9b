/**
 * A broker's steps in the move of a tenant between cells: shutting the tenant out, copying its
 * rows, letting it in, and deleting it, which is also how a tenant is deleted for good. Never
 * decides on a move: the tenant-state service does.
 */
package dev.queencell.broker.move;
