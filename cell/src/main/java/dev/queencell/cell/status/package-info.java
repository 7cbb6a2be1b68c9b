/**
 * Reports a running cell's state: the enforced caps, each process's usage and health, the settings
 * in force, ports and disk.
 *
 * <p>Only reads. The home's {@code cell.env}, which the scripts write, names the expected processes
 * and the place of their records.
 */
package dev.queencell.cell.status;
