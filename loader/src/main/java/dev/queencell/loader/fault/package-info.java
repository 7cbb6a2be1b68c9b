/**
 * Injects deliberate faults, such as lost or duplicated messages, to prove that the loader's
 * verifier detects them. Injects none unless the run's options request them.
 */
package dev.queencell.loader.fault;
