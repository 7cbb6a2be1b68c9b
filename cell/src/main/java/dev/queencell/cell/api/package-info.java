/**
 * Single calls of a broker's or a proxy's HTTP API, for commands. Nothing here retries, or knows a
 * route.
 */
package dev.queencell.cell.api;
