package dev.queencell.broker.groups;

import java.time.Instant;
import java.util.UUID;

/**
 * The position of a group in one partition.
 *
 * @param leaseId of the live lease; null when there is none
 * @param completed positions at or below the cursor, counted from the partition's beginning
 * @param nextOffset of the first message that is left
 * @param lag messages behind the cursor
 * @param lagSeconds how long the oldest of them has been due; 0 when there is none
 * @param oldestAt when that one was, or is, due; null when there is none
 */
public record CursorView(
    String group,
    String queue,
    boolean conflation,
    String partition,
    UUID partitionId,
    UUID leaseId,
    long completed,
    long nextOffset,
    long lag,
    long lagSeconds,
    Instant oldestAt,
    Delivery delivery) {}
