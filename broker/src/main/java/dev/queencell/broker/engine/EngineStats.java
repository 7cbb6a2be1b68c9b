package dev.queencell.broker.engine;

/**
 * The engine's metrics: counters since the start of the process, and current gauges.
 *
 * @param commits database transactions that the engine has written
 * @param commitMessages messages appended by them
 * @param commitNanos time spent waiting for them
 * @param tailCacheBytes recent messages cached in memory, uncompressed
 */
public record EngineStats(
    long pushRequests,
    long pushMessages,
    long popRequests,
    long popMessages,
    long popEmpty,
    long ackRequests,
    long ackMessages,
    long ackFailed,
    long leasesExpired,
    long redeliveries,
    long commits,
    long commitMessages,
    long commitNanos,
    long coldReads,
    long cursorFaults,
    long takeovers,
    long parkedConsumers,
    long queues,
    long partitions,
    long tailCacheBytes,
    long inboxBytes) {}
