/**
 * Ages time series in PostgreSQL: adds old rows up into a coarser table, and drops them by
 * truncating whole partitions. Knows no service's tables, and reads no clock.
 */
package dev.queencell.platform.series;
