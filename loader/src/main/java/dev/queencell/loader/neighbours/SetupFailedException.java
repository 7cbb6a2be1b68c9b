package dev.queencell.loader.neighbours;

/** The cell refused a step that prepares a trial, so the trial says nothing. */
final class SetupFailedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  SetupFailedException(String message) {
    super(message);
  }
}
