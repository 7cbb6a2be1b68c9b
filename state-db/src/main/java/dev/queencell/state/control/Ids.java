package dev.queencell.state.control;

import java.util.regex.Pattern;

/** Checks that a string is a UUID in the only accepted form: 8-4-4-4-12 hex digits. */
public final class Ids {
  private static final Pattern UUID_TEXT =
      Pattern.compile("[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}");

  private Ids() {}

  public static boolean isUuid(String text) {
    return UUID_TEXT.matcher(text).matches();
  }
}
