package dev.queencell.broker.groups;

import java.time.Instant;

/**
 * A consumer group on one queue, by watermark arithmetic.
 *
 * @param cursors partitions on which it has a position
 * @param lagging those with something left to deliver or complete
 * @param lag messages behind its cursors
 * @param lagSeconds how long the oldest of them has been due; 0 when there is none
 * @param consumed messages have been handed to it and completed
 * @param mode how it subscribed; null when it only popped named partitions
 * @param subscribedFrom its messages are those since then; null without a subscription
 * @param paused the pops of its queue are paused
 * @param leased partitions under a lease
 * @param head the position with the oldest message left; null when none is left
 */
public record GroupView(
    String name,
    String queue,
    int cursors,
    int lagging,
    long lag,
    long lagSeconds,
    boolean consumed,
    String mode,
    Instant subscribedFrom,
    Instant createdAt,
    boolean conflation,
    boolean paused,
    Consumers consumers,
    int leased,
    CursorView head) {}
