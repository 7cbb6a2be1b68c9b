package dev.queencell.loader.app;

import dev.queencell.loader.account.Place;
import dev.queencell.loader.pace.Skew;
import java.util.HashSet;
import java.util.Set;

/**
 * Decides which orders the simulated shipping group fails: a fixed share on every delivery, and
 * another share only on the first. The choice is a hash of the order's partition and sequence, so
 * that it is the same on every redelivery. Thread-safe.
 */
final class Failures {
  private final double poisonShare;
  private final double failShare;
  private final Set<Place> failedOnce = new HashSet<>();
  private final Set<Place> dead = new HashSet<>();

  Failures(double poisonShare, double failShare) {
    this.poisonShare = poisonShare;
    this.failShare = failShare;
  }

  boolean isPoison(Place place) {
    return uniform(place) < poisonShare;
  }

  private static double uniform(Place place) {
    return Skew.uniform(place.sequence() * 1_000_003 + place.partition());
  }

  /** Whether shipping fails this delivery of the order. */
  synchronized boolean fails(Place place) {
    return isPoison(place) || (uniform(place) < poisonShare + failShare && failedOnce.add(place));
  }

  /** Records that the broker has made this order a dead letter. */
  synchronized void deadLettered(Place place) {
    dead.add(place);
  }

  synchronized int deadLetters() {
    return dead.size();
  }

  /** Dead letters of orders that would have succeeded on the next attempt. */
  synchronized long deadBeforeTheirTime() {
    return dead.stream().filter(place -> !isPoison(place)).count();
  }
}
