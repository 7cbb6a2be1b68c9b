/**
 * Controls access: the levels of paths, the roles of tokens, and the verification of JSON Web
 * Tokens.
 *
 * <p>{@link dev.queencell.broker.auth.AccessControl} is the entry point. A token is not tied to a
 * tenant; the tenancy header names the tenant.
 */
package dev.queencell.broker.auth;
