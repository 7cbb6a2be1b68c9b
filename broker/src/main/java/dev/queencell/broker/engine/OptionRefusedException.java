package dev.queencell.broker.engine;

import java.io.Serial;
import java.util.regex.Pattern;

/**
 * Thrown for a queue option that is invalid or can't be applied, before anything is changed. The
 * message tells the client why, and begins with the option's path where one option is at fault.
 */
public final class OptionRefusedException extends IllegalArgumentException {
  @Serial private static final long serialVersionUID = 1;

  private static final Pattern LEADING_PATH = Pattern.compile("options\\.\\w+");

  private final boolean isQueueInUse;

  public OptionRefusedException(String message) {
    this(message, false);
  }

  private OptionRefusedException(String message, boolean isQueueInUse) {
    super(message);
    this.isQueueInUse = isQueueInUse;
  }

  /** Refuses valid options, which the queue can take once its groups have got further. */
  public static OptionRefusedException queueInUse(String message) {
    return new OptionRefusedException(message, true);
  }

  public boolean isQueueInUse() {
    return isQueueInUse;
  }

  /** The path of the option at fault, such as {@code options.ttl}; null for none. */
  public String field() {
    var path = LEADING_PATH.matcher(getMessage());
    return path.lookingAt() ? path.group() : null;
  }

  /** Refuses the options unless a rule holds; the rule's text begins with an option's name. */
  public static void require(boolean holds, String rule) {
    if (!holds) {
      throw new OptionRefusedException("options." + rule);
    }
  }
}
