package dev.queencell.state.features.move;

import java.util.UUID;

/**
 * What the broker of one cell has of a cluster (a tenant's set of queues).
 *
 * @param move the id of the cluster's last move there, or 0; later moves have higher ids
 * @param state the broker's state of that move
 */
record Copy(String cell, UUID namespace, long move, String state, boolean hasData) {
  /** Whether the broker accepts the cluster's requests. */
  boolean isServed() {
    return state.equals("here");
  }

  /** Whether the broker serves the cluster, and has stored data of it or got it in a move. */
  boolean isHeld() {
    return isServed() && (hasData || move > 0);
  }

  /** Whether the broker is in the middle of a move, and can serve the cluster again. */
  boolean canReopen() {
    return state.equals("leaving") || state.equals("expected");
  }

  /** Whether the broker has data to delete: served, closed, or left by an interrupted deletion. */
  boolean isKept() {
    return state.equals("leaving") || (hasData && (isServed() || state.equals("gone")));
  }
}
