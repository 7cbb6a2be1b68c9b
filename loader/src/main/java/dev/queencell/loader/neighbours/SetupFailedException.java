package dev.queencell.loader.neighbours;

/**
 * Thrown when the server refuses a set-up step of a noisy-neighbour scenario, which then has no
 * result.
 */
final class SetupFailedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  SetupFailedException(String message) {
    super(message);
  }
}
