/**
 * Scans bodies without building trees, for the number and size of pushed messages and the number of
 * popped ones, and bounds the memory of bodies. Never changes a byte.
 */
package dev.queencell.proxy.body;
