/**
 * Prepares a cell's home directory before its processes start: PostgreSQL's binaries and data, each
 * process's settings, and the control groups that enforce the CPU and memory limits. Starts no
 * long-running process.
 */
package dev.queencell.cell.prepare;
