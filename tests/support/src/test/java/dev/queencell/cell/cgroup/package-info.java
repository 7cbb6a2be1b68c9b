/** Tests of the cell's control groups that need this module, which depends on the cell. */
package dev.queencell.cell.cgroup;
