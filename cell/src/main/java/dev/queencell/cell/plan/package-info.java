/**
 * Divides a cell's CPUs and memory among its five processes. The shares leave memory for the page
 * cache, which counts against the cap.
 *
 * <p>Computes the settings, each with its reason. Never reads a database or a control group, and
 * never trades durability for speed.
 */
package dev.queencell.cell.plan;
