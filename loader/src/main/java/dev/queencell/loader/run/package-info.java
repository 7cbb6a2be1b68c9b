/**
 * Owns the parts that all measuring modes share: accounted pushes, consumers and acks, a run's
 * phases, and its output from configuration line to exit code. The modes choose the participants
 * and set up the queues.
 */
package dev.queencell.loader.run;
