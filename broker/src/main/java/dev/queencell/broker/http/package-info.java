/**
 * Holds the code that all routes share: a request's tenant, query and body, the budget of bodies,
 * names, refusals, and forwarding to the owner.
 *
 * <p>The routes of messages are written on an {@code Exchange}, and wait in a {@code LongPoll}.
 * {@code ApiRoutes} registers the management routes: a handler reads an {@code ApiRequest} and
 * returns its answer. This package defines no route.
 */
package dev.queencell.broker.http;
