package dev.queencell.client.internal.http;

/**
 * Decides whether a request takes the idle connection that the pool offers. The pool closes one
 * that is declined, and offers the next older one.
 *
 * <p>Gateways and NATs drop idle connections without notice, so a connection that has been idle for
 * more than a few seconds is <i>stale</i>.
 */
@FunctionalInterface
public interface Reuse {
  Reuse ANY = _ -> true;

  /** For a request that would outlast a lease on a dead connection. */
  Reuse FRESH = isStale -> !isStale;

  /** For a repeat: whatever has silenced one connection has hit the others too. */
  Reuse NONE = _ -> false;

  boolean takes(boolean isStale);
}
