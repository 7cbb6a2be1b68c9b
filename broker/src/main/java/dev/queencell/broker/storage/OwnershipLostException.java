package dev.queencell.broker.storage;

import java.io.Serial;

/** Thrown when this broker finds that another broker has taken over the database. */
public final class OwnershipLostException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  public OwnershipLostException(long ownEpoch, long currentEpoch) {
    super("epoch %d has ended, the owner is at %d".formatted(ownEpoch, currentEpoch));
  }
}
