/**
 * Reads folders of backups and archives of the write-ahead log (WAL) into typed values, and decides
 * what of them is deleted. Only this package knows their layouts.
 *
 * <p>Runs none of PostgreSQL's tools, and chooses no backup for a restore.
 */
package dev.queencell.cell.backup;
