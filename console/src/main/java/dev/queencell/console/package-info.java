/**
 * The web console's files and how proxy and broker serve them. It never decides what somebody may
 * do: the page calls the same API as any other client.
 */
package dev.queencell.console;
