/**
 * A broker's steps in the move of a tenant between cells: shutting the tenant out, copying its
 * rows, letting it in, and deleting it. Never decides on a move: the tenant-state service does.
 */
package dev.queencell.broker.move;
