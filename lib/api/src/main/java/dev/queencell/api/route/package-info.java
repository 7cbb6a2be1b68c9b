/**
 * Describes each route of the broker's API once, for the broker and the proxy: the resource {@code
 * routes.txt} is the table, and {@code RouteTable} finds its rows. {@code NamedPaths} finds the
 * names in a path. Serves no request itself.
 */
package dev.queencell.api.route;
