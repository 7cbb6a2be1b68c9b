/**
 * Records the cells' backups, reports the recovery point, and prepares the restore of one cluster.
 */
package dev.queencell.state.features.backup;
