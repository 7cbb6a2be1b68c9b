package dev.queencell.broker.engine;

/** The most open messages that a tenant may have. A proxy names it with each pop. */
public final class OpenLimit {
  public static final String HEADER = "x-queen-max-open-messages";
  public static final int NONE = GroupLimit.NONE;

  private OpenLimit() {}

  /** Reads the header's value like {@link GroupLimit#parse(String)}. */
  public static int parse(String value) {
    return GroupLimit.parse(HEADER, value);
  }
}
