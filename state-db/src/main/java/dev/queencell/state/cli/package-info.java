/**
 * The operator's command line for the control plane. Each command makes one or a few HTTP calls,
 * and prints a table or the JSON response. Never accesses the database.
 */
package dev.queencell.state.cli;
