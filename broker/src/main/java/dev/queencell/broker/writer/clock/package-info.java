/**
 * The writer's time and its timers. <em>Broker time</em> (in {@code micros}) advances with the
 * monotonic clock (in {@code nanos}), so it orders and measures; the wall clock is only for the
 * calendar. Each <em>pass</em> of the writer's loop takes a timestamp for the commit that it fills
 * (the <em>open commit</em>), and runs the <em>wakeups</em> that are due: tasks that exist only in
 * memory. A <em>term</em> is one period in which this broker owns the database.
 */
package dev.queencell.broker.writer.clock;
