/**
 * The writer's time and its timers. <em>Broker time</em> advances with the monotonic clock, so it
 * orders and measures; the wall clock is only for the calendar. A <em>wakeup</em> is a task that
 * the writer's loop runs at a time, and exists only in memory.
 */
package dev.queencell.broker.writer.clock;
