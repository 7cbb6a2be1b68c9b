package dev.queencell.client.internal.http;

/**
 * The size and timeouts of a {@link ConnectionPool}; {@code QueenTransport.Options} explains each.
 */
public record PoolLimits(
    int connectionsMax, long connectTimeoutMs, long responseTimeoutMs, int idleConnectionsMax) {}
