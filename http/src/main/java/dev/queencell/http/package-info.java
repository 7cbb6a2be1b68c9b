/**
 * What every service shares: here the settings, the JSON codec and the shape of an error, and a
 * package for each other duty. Dependencies point one way: {@code server}, {@code link}, {@code
 * selector}, this package.
 *
 * <p>Owns nothing that a user of the cell would call a feature; a rule of the broker or the proxy
 * never belongs here.
 */
package dev.queencell.http;
