/** Opens the parsers of this package of the broker to the tests of the proxy. */
package dev.queencell.broker.api.message;
