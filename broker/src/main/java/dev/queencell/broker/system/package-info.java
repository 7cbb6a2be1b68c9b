/** Serves the operator's routes: health, metrics, pauses, the spool, and the API document. */
package dev.queencell.broker.system;
