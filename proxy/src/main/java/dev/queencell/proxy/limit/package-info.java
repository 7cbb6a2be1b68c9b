/**
 * Tracks each cluster's use of its plan limits: token buckets for requests, messages and bytes, and
 * slots for long polls. The state is in memory; proxies can share only the request and message
 * buckets. {@code edge} decides whether an exceeded limit refuses the request or is only logged.
 */
package dev.queencell.proxy.limit;
