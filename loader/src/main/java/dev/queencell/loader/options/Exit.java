package dev.queencell.loader.options;

/** The loader's exit codes other than 0. */
public final class Exit {
  public static final int SETUP_FAILED = 1;
  public static final int BAD_OPTIONS = 2;
  public static final int VERDICT_FAILED = 3;
  public static final int INTERRUPTED = 130;

  private Exit() {}
}
