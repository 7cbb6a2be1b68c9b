/**
 * Counts each cluster's usage by minute and class, and keeps the counts until the tenant state has
 * added them exactly once. Decides nothing about requests.
 */
package dev.queencell.proxy.meter;
