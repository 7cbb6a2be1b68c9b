/**
 * Timers: messages that are pushed to their queue at a later time, and can be rescheduled or
 * cancelled by key until then. A schedule is a timer that recurs by a cron expression. The broker's
 * writer thread stores pending timers in the table {@code entries}.
 */
package dev.queencell.broker.features.timers;
