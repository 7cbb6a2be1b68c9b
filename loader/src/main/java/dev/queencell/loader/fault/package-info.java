/**
 * Injects deliberate discrepancies, to prove that the checker finds them. Injects none unless the
 * run asks for faults.
 */
package dev.queencell.loader.fault;
