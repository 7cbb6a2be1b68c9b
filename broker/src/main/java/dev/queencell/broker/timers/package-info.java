/**
 * Timers: messages that enter their queue at a later time, and can be moved or cancelled by key
 * until then. A schedule is a timer that sets itself again, by a cron expression. Keeps nothing
 * itself; pending timers are entries of the writer.
 */
package dev.queencell.broker.timers;
