/**
 * The broker's access control: the access levels of routes, the roles of tokens, and the
 * verification of the broker's own token or of JSON Web Tokens.
 *
 * <p>{@link dev.queencell.broker.api.auth.AccessControl} is the entry point. A token is not tied to
 * a tenant; the tenancy header selects the tenant.
 */
package dev.queencell.broker.api.auth;
