/**
 * Classifies a request by its method and path alone. Blocks every unlisted API route, and every
 * ambiguous spelling of a path.
 */
package dev.queencell.proxy.route;
