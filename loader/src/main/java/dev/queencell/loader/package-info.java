/**
 * The load generator's entry point: selects the mode, runs it, and turns its outcome into an exit
 * code. Each mode's logic is in a subpackage.
 */
package dev.queencell.loader;
