package dev.queencell.broker.engine;

import java.io.Serial;

/** A queue option can't be taken; the message names it and what it accepts. Nothing was changed. */
public final class OptionRefusedException extends IllegalArgumentException {
  @Serial private static final long serialVersionUID = 1;

  public OptionRefusedException(String message) {
    super(message);
  }

  /** Refuses the options unless a rule holds; the rule's text begins with an option's name. */
  public static void require(boolean holds, String rule) {
    if (!holds) {
      throw new OptionRefusedException("options." + rule);
    }
  }
}
