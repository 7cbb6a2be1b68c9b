/**
 * HTTP requests to endpoints that tenants have chosen: which addresses may be called, and the
 * lookups, connections and TLS of a call, each bounded against an endpoint that means harm. Knows
 * nothing of messages or brokers.
 */
package dev.queencell.proxy.egress;
