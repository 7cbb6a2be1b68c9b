package dev.queencell.measure.figure;

import java.util.List;
import java.util.Locale;

/**
 * The units of a report's values, and their formatting: about three digits (whole numbers from 100
 * on), or a dash for an unknown value.
 */
public enum Unit {
  PER_SECOND,
  BYTES_PER_SECOND,
  MS,
  MICROS,
  CPUS,
  SHARE,
  BYTES,
  COUNT,
  RATIO,
  /** A cap is not a measurement: both caps are written as they were configured. */
  CAP_CPUS,
  CAP_BYTES;

  public static final String UNKNOWN = "–";

  private static final double KIB = 1024;
  private static final List<String> SIZES = List.of("B", "KiB", "MiB", "GiB", "TiB");
  private static final double MS_SHOWN_MAX = 10_000;

  public String text(double value) {
    if (!Double.isFinite(value)) {
      return UNKNOWN;
    }
    return switch (this) {
      case PER_SECOND -> whole(value) + "/s";
      case BYTES_PER_SECOND -> bytes(value) + "/s";
      case MS -> value < MS_SHOWN_MAX ? digits(value) + " ms" : digits(value / 1000) + " s";
      case MICROS -> digits(value) + " µs";
      case CPUS, RATIO -> digits(value);
      case SHARE -> digits(value * 100) + "%";
      case BYTES -> bytes(value);
      case COUNT -> whole(value);
      case CAP_CPUS -> exact(value) + (value == 1 ? " CPU" : " CPUs");
      case CAP_BYTES -> exact(value / KIB / KIB / KIB) + " GiB";
    };
  }

  private static String bytes(double value) {
    double left = value;
    int size = 0;
    while (Math.abs(left) >= KIB && size < SIZES.size() - 1) {
      left /= KIB;
      size++;
    }
    return digits(left) + " " + SIZES.get(size);
  }

  private static String exact(double value) {
    return format("%.3f", value).replaceAll("\\.?0+$", "");
  }

  /** Three significant digits, with thousands separators. */
  private static String digits(double value) {
    double size = Math.abs(value);
    if (size >= 100 || value == 0) {
      return whole(value);
    }
    if (size >= 10) {
      return format("%.1f", value);
    }
    return format(size >= 1 ? "%.2f" : "%.3f", value);
  }

  private static String whole(double value) {
    return format(Math.abs(value) < 10 && value != Math.rint(value) ? "%.1f" : "%,.0f", value);
  }

  private static String format(String pattern, double value) {
    return String.format(Locale.ROOT, pattern, value);
  }
}
