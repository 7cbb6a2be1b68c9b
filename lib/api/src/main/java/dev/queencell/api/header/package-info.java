/**
 * The table of the HTTP headers between proxy and broker. Only defines them; sends and reads none.
 */
package dev.queencell.api.header;
