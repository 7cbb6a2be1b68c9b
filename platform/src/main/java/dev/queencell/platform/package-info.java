/**
 * Holds what every service process is made of, apart from its sockets. This package has the
 * settings, the JSON codec, the shape of an error, the text of metrics, deadlines and periodic
 * work.
 *
 * <p>The module knows no HTTP server, no route, and no table of a service.
 */
package dev.queencell.platform;
