/**
 * Retention and downsampling of time series in PostgreSQL: adds old rows up into a coarser table,
 * and drops them by truncating whole partitions. Independent of any service's tables; reads no
 * clock.
 */
package dev.queencell.platform.series;
