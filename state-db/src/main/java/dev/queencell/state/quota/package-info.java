/**
 * The token buckets with which several proxies share one exact rate limit. Grants are decided in
 * SQL, under the lock of a bucket's row.
 */
package dev.queencell.state.quota;
