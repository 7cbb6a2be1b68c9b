/**
 * Tracks each cluster's limits: token buckets for requests and messages, slots for parked pops, and
 * retained bytes. The state lasts as long as the process; proxies can share only the buckets.
 * {@code edge} decides whether to enforce a refusal or only note it.
 */
package dev.queencell.proxy.limit;
