/**
 * Counts each cluster's usage for billing, by minute and category, and keeps the counts until the
 * tenant-state service has added them exactly once. Decides nothing about requests.
 */
package dev.queencell.proxy.meter;
