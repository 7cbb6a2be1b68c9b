/**
 * The operator's command line for the control plane. Each command makes HTTP calls, and prints text
 * or the JSON response. Never accesses the database.
 */
package dev.queencell.state.cli;
