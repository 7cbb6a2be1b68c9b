/**
 * Serves the operator's HTTP routes: health, metrics, pausing features, the spool of buffered
 * pushes, and the API's documentation.
 */
package dev.queencell.broker.api.system;
