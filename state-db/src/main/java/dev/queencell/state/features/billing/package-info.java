/**
 * The routes that report usage: of all tenants to the operator, and of one cluster to its API key.
 */
package dev.queencell.state.features.billing;
