/**
 * The parts that all load modes share: verified pushes, consumers and acks, a run's phases, and its
 * output from the configuration line to the exit code. The modes choose the tenants and set up the
 * queues.
 */
package dev.queencell.loader.run;
