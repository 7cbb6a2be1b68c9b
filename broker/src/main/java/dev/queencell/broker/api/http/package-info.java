/**
 * HTTP infrastructure that all of the broker's routes share: parsing a request's tenant, query and
 * body, the memory budget of bodies, name validation, error responses, and forwarding from a
 * standby to the active broker.
 *
 * <p>Message routes are written against a {@code BrokerExchange}, and wait in a {@code LongPoll}.
 * {@code ApiRoutes} registers the management routes: a handler reads an {@code ApiRequest} and
 * returns its response. This package defines no route.
 */
package dev.queencell.broker.api.http;
