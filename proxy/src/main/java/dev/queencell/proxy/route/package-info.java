/**
 * Classifies a request by its method and path alone. Blocks every unlisted route, and every unusual
 * spelling of a listed one.
 */
package dev.queencell.proxy.route;
