/**
 * The routes behind the proxy for people: signing in, second factors, and a member's view of a
 * cluster.
 */
package dev.queencell.state.features.console;
