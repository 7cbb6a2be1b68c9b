package dev.queencell.broker.features.browse;

import dev.queencell.broker.storage.Slice;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * A text to find in JSON, whichever encoder wrote that: with or without escapes, and with any white
 * space beside brackets, commas and colons. Thread-safe.
 *
 * <p>The search is Shift-And (Baeza-Yates and Gonnet), which looks at each byte once, however
 * repetitive the JSON is. Bit {@code i} of its state says that the bytes so far end with the text's
 * first {@code i + 1} bytes.
 */
final class JsonText {
  private static final String PUNCTUATION = "{}[],:";
  private static final Pattern SPACED_PUNCTUATION = Pattern.compile("\\s*+([{}\\[\\],:])\\s*+");
  private static final int HEX_DIGITS = 4;
  private static final int BYTE_VALUES = 256;

  private final byte[] text;

  /** For each byte value, the bits of its places in the text. */
  private final long[][] places;

  /** For each byte value, the bits that outlast it: those after which white space is optional. */
  private final long[][] kept;

  /** The text must not be empty. */
  JsonText(String wanted) {
    text = Slice.utf8(SPACED_PUNCTUATION.matcher(wanted).replaceAll("$1")).array();
    int words = Math.ceilDiv(text.length, Long.SIZE);
    places = new long[BYTE_VALUES][words];
    kept = new long[BYTE_VALUES][words];
    for (int i = 0; i < text.length; i++) {
      int word = i / Long.SIZE;
      long bit = 1L << (i % Long.SIZE);
      places[text[i] & 0xff][word] |= bit;
      if (isPunctuation(i) || isPunctuation(i + 1)) {
        " \t\n\r".chars().forEach(space -> kept[space][word] |= bit);
      }
    }
  }

  private boolean isPunctuation(int at) {
    return at < text.length && PUNCTUATION.indexOf(text[at]) >= 0;
  }

  boolean isIn(Slice json) {
    if (matches(json)) {
      return true;
    }
    var decoded = json.text();
    return decoded.indexOf('\\') >= 0 && matches(Slice.utf8(unescaped(decoded)));
  }

  private boolean matches(Slice json) {
    var state = new long[places[0].length];
    var bytes = json.array();
    int end = json.offset() + json.length();
    long whole = 1L << ((text.length - 1) % Long.SIZE);
    for (int at = json.offset(); at < end; ) {
      int value = bytes[at++] & 0xff;
      long carry = 1;
      long alive = 0;
      for (int word = 0; word < state.length; word++) {
        long before = state[word];
        state[word] =
            (((before << 1) | carry) & places[value][word]) | (before & kept[value][word]);
        carry = before >>> (Long.SIZE - 1);
        alive |= state[word];
      }
      if ((state[state.length - 1] & whole) != 0) {
        return true;
      }
      at = alive == 0 ? nextStart(bytes, at, end) : at;
    }
    return false;
  }

  private int nextStart(byte[] json, int from, int to) {
    byte first = text[0];
    int at = from;
    while (at < to && json[at] != first) {
      at++;
    }
    return at;
  }

  private static String unescaped(String json) {
    var plain = new StringBuilder(json.length());
    int from = 0;
    for (int at; (at = json.indexOf('\\', from)) >= 0 && at + 1 < json.length(); ) {
      plain.append(json, from, at);
      char letter = json.charAt(at + 1);
      from = at + 2;
      if (letter == 'u' && isHex(json, from)) {
        plain.append((char) HexFormat.fromHexDigits(json, from, from + HEX_DIGITS));
        from += HEX_DIGITS;
      } else {
        int control = "bfnrt".indexOf(letter);
        plain.append(control < 0 ? letter : "\b\f\n\r\t".charAt(control));
      }
    }
    return plain.append(json, from, json.length()).toString();
  }

  private static boolean isHex(String json, int from) {
    return from + HEX_DIGITS <= json.length()
        && json.substring(from, from + HEX_DIGITS).chars().allMatch(HexFormat::isHexDigit);
  }
}
