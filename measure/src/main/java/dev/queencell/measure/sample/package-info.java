/**
 * Records a cell's usage while a point runs: CPU, throttling, memory, pressure and IO of every
 * process, PostgreSQL's own counters and wait events, the services' metrics; once a second, on the
 * monotonic clock, into CSV files. Looks beforehand whether others use the machine.
 *
 * <p>Owns the format of those files. Runs outside the cell's slice, changes nothing in the cell,
 * and leaves interpretation to {@code summary}.
 */
package dev.queencell.measure.sample;
