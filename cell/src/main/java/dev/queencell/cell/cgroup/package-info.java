/**
 * Manages a cell's control groups: a parent carries the caps, and a child for each process reports
 * its usage. Supports version 1, where each controller may have its own hierarchy, and version 2.
 *
 * <p>Touches only groups whose name begins with {@code queencell}, except to delegate controllers
 * at the top of a version 2 hierarchy. A cap counts only when the kernel reports it back.
 */
package dev.queencell.cell.cgroup;
