package dev.queencell.client;

import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Remembers that the server does not support an optional API route, as with earlier releases and
 * Queen MQ (another broker that this client works with). The route is tried again after some
 * minutes, so that a long-running client notices an upgrade. Thread-safe.
 */
final class OptionalRoute {
  private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** The statuses with which servers and gateways refuse an unknown path or method. */
  private static final Set<Integer> UNKNOWN_ROUTE = Set.of(403, 404, 405, 501);

  private volatile long retryAtNanos = System.nanoTime();

  /** Whether a failure may mean that the server lacks the route. */
  static boolean mayBeMissing(QueenException failure) {
    return switch (failure) {
      case QueenStatusException refusal -> UNKNOWN_ROUTE.contains(refusal.status());
      case QueenTransportException broken ->
          broken.failure() == QueenTransportException.Failure.BAD_ANSWER;
    };
  }

  boolean isWorthTrying() {
    return System.nanoTime() - retryAtNanos >= 0;
  }

  void noteMissing() {
    retryAtNanos = System.nanoTime() + RETRY_NANOS;
  }
}
