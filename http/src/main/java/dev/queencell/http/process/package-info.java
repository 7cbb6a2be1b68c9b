/**
 * A service's own process: which build runs, what it allocates, how much it logs and what it says
 * when it dies. Never serves a request.
 */
package dev.queencell.http.process;
