package dev.queencell.client.internal.http;

/** A pool's size and timeouts, as documented in {@code QueenTransport.Options}. */
public record PoolLimits(
    int connectionsMax, long connectTimeoutMs, long responseTimeoutMs, int idleConnectionsMax) {}
