/**
 * Keeps the token buckets of proxies that share one exact quota. Decides in SQL, under the lock of
 * a bucket's row.
 */
package dev.queencell.state.quota;
