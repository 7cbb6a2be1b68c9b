package dev.queencell.measure.file;

import java.math.BigDecimal;
import java.math.RoundingMode;

/**
 * Formats measured numbers: never in scientific notation, and with unknown values marked as such.
 */
public final class Numbers {
  private static final String UNKNOWN = "?";
  private static final int FILE_DECIMALS = 4;

  private Numbers() {}

  /** For a terminal. */
  public static String rounded(double value, int decimals) {
    return Double.isFinite(value)
        ? BigDecimal.valueOf(value).setScale(decimals, RoundingMode.HALF_UP).toPlainString()
        : UNKNOWN;
  }

  /** For a terminal. */
  public static String percent(double share) {
    return Double.isFinite(share) ? rounded(share * 100, 1) + '%' : UNKNOWN;
  }

  /** For a file: at most four decimals; null when it is not known. */
  public static BigDecimal exact(double value) {
    if (!Double.isFinite(value)) {
      return null;
    }
    var number = BigDecimal.valueOf(value).setScale(FILE_DECIMALS, RoundingMode.HALF_UP);
    var stripped = number.stripTrailingZeros();
    return stripped.scale() < 0 ? stripped.setScale(0, RoundingMode.UNNECESSARY) : stripped;
  }
}
