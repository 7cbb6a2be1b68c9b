package dev.queencell.state.cli;

import java.io.Serial;

/** A command that could not be done; the text says why. */
final class CommandException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  private final String code;

  CommandException(String text) {
    super(text, null, false, false);
    code = "";
  }

  /** A refusal by the tenant state. */
  CommandException(String text, String code) {
    super("%s (%s)".formatted(text, code), null, false, false);
    this.code = code;
  }

  /** The code of a refusal; empty for everything else. */
  String code() {
    return code;
  }
}
