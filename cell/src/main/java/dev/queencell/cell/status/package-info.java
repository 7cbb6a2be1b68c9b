/**
 * Reports a running cell's state: the enforced CPU and memory limits, each process's usage and
 * health, the settings in force, ports and disk.
 *
 * <p>Only reads. The file {@code cell.env}, which the scripts write, names the expected processes
 * and the location of their state files.
 */
package dev.queencell.cell.status;
