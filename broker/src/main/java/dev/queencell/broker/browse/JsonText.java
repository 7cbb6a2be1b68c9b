package dev.queencell.broker.browse;

import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A text to find in JSON, whichever encoder wrote that: with or without escapes, and with any white
 * space beside brackets, commas and colons. Thread-safe.
 */
final class JsonText {
  private static final Pattern AT_PUNCTUATION =
      Pattern.compile("(?<=[{}\\[\\],:])\\s*+|\\s*+(?=[{}\\[\\],:])");
  private static final int HEX_DIGITS = 4;

  private final List<String> pieces;
  private final Pattern spaced;

  JsonText(String text) {
    pieces = AT_PUNCTUATION.splitAsStream(text).filter(piece -> !piece.isEmpty()).toList();
    spaced =
        Pattern.compile(pieces.stream().map(Pattern::quote).collect(Collectors.joining("\\s*+")));
  }

  boolean isIn(String json) {
    return matches(json) || (json.indexOf('\\') >= 0 && matches(unescaped(json)));
  }

  /** The pieces rule out most payloads, many times faster than the pattern. */
  private boolean matches(String json) {
    return pieces.stream().allMatch(json::contains) && spaced.matcher(json).find();
  }

  private static String unescaped(String json) {
    var text = new StringBuilder(json.length());
    int from = 0;
    for (int at; (at = json.indexOf('\\', from)) >= 0 && at + 1 < json.length(); ) {
      text.append(json, from, at);
      char letter = json.charAt(at + 1);
      from = at + 2;
      if (letter == 'u' && isHex(json, from)) {
        text.append((char) HexFormat.fromHexDigits(json, from, from + HEX_DIGITS));
        from += HEX_DIGITS;
      } else {
        int control = "bfnrt".indexOf(letter);
        text.append(control < 0 ? letter : "\b\f\n\r\t".charAt(control));
      }
    }
    return text.append(json, from, json.length()).toString();
  }

  private static boolean isHex(String json, int from) {
    return from + HEX_DIGITS <= json.length()
        && json.substring(from, from + HEX_DIGITS).chars().allMatch(HexFormat::isHexDigit);
  }
}
