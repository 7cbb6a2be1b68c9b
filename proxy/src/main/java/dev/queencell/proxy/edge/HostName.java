package dev.queencell.proxy.edge;

import java.util.Locale;

/**
 * Parses the {@code Host} header: its normalised host name, and that name's first label, which
 * identifies a cluster (a tenant's set of queues).
 */
public final class HostName {
  private static final int LABEL_CHARS_MAX = 63;

  private HostName() {}

  /** The whole name, lower-cased, without port and trailing dot; empty when there is none. */
  public static String whole(String header) {
    if (header == null || header.startsWith("[")) {
      return "";
    }
    int colon = header.indexOf(':');
    int end = colon < 0 ? header.length() : colon;
    if (end > 0 && header.charAt(end - 1) == '.') {
      end--;
    }
    return header.substring(0, end).toLowerCase(Locale.ROOT);
  }

  /** Whether a whole name is an IP address or {@code localhost}, which anybody may connect to. */
  public static boolean isAddress(String wholeName) {
    for (int i = 0; i < wholeName.length(); i++) {
      char c = wholeName.charAt(i);
      if (c != '.' && (c < '0' || c > '9')) {
        return wholeName.equals("localhost");
      }
    }
    return wholeName.isEmpty() || wholeName.indexOf('.') >= 0;
  }

  /** The first label, if a slug can look like that; null otherwise. */
  public static String label(String wholeName) {
    int dot = wholeName.indexOf('.');
    var label = dot < 0 ? wholeName : wholeName.substring(0, dot);
    if (label.isEmpty() || label.length() > LABEL_CHARS_MAX) {
      return null;
    }
    for (int i = 0; i < label.length(); i++) {
      char c = label.charAt(i);
      boolean usable = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
      if (!usable) {
        return null;
      }
    }
    return label;
  }
}
