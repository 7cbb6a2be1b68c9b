/** The table of the HTTP headers between proxy and broker. Sends and reads none of them. */
package dev.queencell.api.header;
