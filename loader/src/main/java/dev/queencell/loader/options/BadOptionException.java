package dev.queencell.loader.options;

import java.io.Serial;

/** Thrown for an invalid command line; the message is one line for the user. */
public final class BadOptionException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  public BadOptionException(String message) {
    super(message, null, false, false);
  }
}
