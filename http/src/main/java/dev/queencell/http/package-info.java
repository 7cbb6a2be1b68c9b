/**
 * Holds the code that all services share. This package has the settings, the JSON codec, the shape
 * of an error and small utilities. Dependencies point one way: {@code server}, {@code link}, {@code
 * selector}, this package.
 *
 * <p>Features and rules of the broker or the proxy never belong here.
 */
package dev.queencell.http;
