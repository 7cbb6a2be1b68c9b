/**
 * Serves the web console's files for proxy and broker. Never decides on permissions: the page calls
 * the same API as any other client.
 */
package dev.queencell.console;
