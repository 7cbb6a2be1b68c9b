/**
 * The basics that every service process uses, apart from networking. This package has the settings,
 * the JSON codec, the error type, the text format of metrics, deadlines and periodic tasks.
 *
 * <p>The module contains no HTTP server, no route, and no table of a service.
 */
package dev.queencell.platform;
