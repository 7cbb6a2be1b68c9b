/**
 * The broker's part in moving a tenant between cells (installations with separate databases):
 * locking the tenant, copying its rows, admitting it at the target, and deleting it at the source.
 * The same code deletes a tenant for good. The control plane (the tenant-state service) decides on
 * moves and drives their steps.
 */
package dev.queencell.broker.features.move;
