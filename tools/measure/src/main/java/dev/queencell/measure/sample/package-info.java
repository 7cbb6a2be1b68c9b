/**
 * Records a cell's resource use during a benchmark run: CPU, throttling, memory, pressure and IO of
 * every process, PostgreSQL's own counters and wait events, and the services' metrics. Samples go
 * into CSV files once a second, by the monotonic clock. Also checks beforehand whether other
 * programs use the machine.
 *
 * <p>Defines the format of those files. Runs outside the cell's control group, changes nothing in
 * the cell, and leaves interpretation to {@code summary}.
 */
package dev.queencell.measure.sample;
