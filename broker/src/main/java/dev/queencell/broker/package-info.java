/**
 * The broker as a process: its settings, its start, its warm-up and its stop, and the command that
 * checks a restored database.
 *
 * <p>Wires the engine, the routes and their metrics together; no other package knows this one.
 */
package dev.queencell.broker;
