/**
 * The broker process: its settings, start-up, warm-up and shutdown, and the command that checks a
 * restored database.
 *
 * <p>Wires the engine, the routes and their metrics together; no other package depends on this one.
 */
package dev.queencell.broker;
