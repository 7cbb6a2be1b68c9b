/**
 * The writer's time and its wakeups. Broker time (in {@code micros}) advances with the monotonic
 * clock (in {@code nanos}), so it orders and measures; the wall clock is only for the calendar.
 * Each pass of the writer's loop takes a timestamp for the open commit, and runs the wakeups that
 * are due.
 */
package dev.queencell.broker.writer.clock;
