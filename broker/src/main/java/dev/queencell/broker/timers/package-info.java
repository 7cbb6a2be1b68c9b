/**
 * Timers: messages that are pushed to their queue at a later time, and can be rescheduled or
 * cancelled by key until then. A schedule is a timer that recurs by a cron expression. This package
 * holds no state; the writer stores pending timers as entries.
 */
package dev.queencell.broker.timers;
