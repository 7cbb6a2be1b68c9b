package dev.queencell.cell.output;

import java.io.Serial;

/** Why a script must not do what it was asked for, in words for the operator. */
public final class Refusal extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  private final int exitCode;
  private final String remedy;

  private Refusal(String text, int exitCode, String remedy) {
    super(text);
    this.exitCode = exitCode;
    this.remedy = remedy;
  }

  /** The files don't allow it. */
  public static Refusal of(String text) {
    return new Refusal(text, 1, "");
  }

  /** The command line is wrong, so systemd must not try it again. */
  public static Refusal ofOptions(String text) {
    return new Refusal(text, 2, "");
  }

  /** The script ends the text with the call of {@code vm-cell.sh} that has these arguments. */
  public Refusal withRemedy(String arguments) {
    return new Refusal(getMessage(), exitCode, arguments);
  }

  public int exitCode() {
    return exitCode;
  }

  public String remedy() {
    return remedy;
  }
}
