/**
 * An HTTP client for single calls to a broker's or a proxy's API from command-line tools. Never
 * retries, and is independent of any route.
 */
package dev.queencell.cell.api;
