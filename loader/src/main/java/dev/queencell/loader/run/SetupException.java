package dev.queencell.loader.run;

import java.io.Serial;

/**
 * Thrown when a run or a neighbour's scenario could not start, so that there are no measurements.
 * The message gives the reason.
 */
public final class SetupException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  public SetupException(String message) {
    super(message);
  }
}
