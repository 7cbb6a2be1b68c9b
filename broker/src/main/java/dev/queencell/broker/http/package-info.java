/**
 * What all routes share: whose request it is, its query and its body, the budget of bodies, names,
 * refusals, and the way to the broker that owns the database.
 *
 * <p>{@code ApiRoutes} serves the routes beside those of messages: a handler reads an {@code
 * ApiRequest} and returns its answer. This package knows no route itself.
 */
package dev.queencell.broker.http;
