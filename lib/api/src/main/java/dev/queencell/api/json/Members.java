package dev.queencell.api.json;

import dev.queencell.api.json.JsonScan.Kind;
import dev.queencell.platform.HttpProblem;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Gives lenient access to a few named fields of a JSON object in a request body, read with {@link
 * JsonScan}. Only their offsets are kept, since a tree takes up to thirty times the bytes of its
 * text. If a name is repeated, the last one counts, as at the broker. A nested object is read on
 * request, for the same names.
 *
 * <p>Never throws: a value that is not a JSON object has no fields, and a field of an unexpected
 * type counts as missing. Rejecting such a body is left to the broker.
 */
public final class Members {
  /** Longer than any number that the broker takes; parsing one takes quadratic time. */
  private static final int NUMBER_CHARS_MAX = 1_024;

  private final byte[] body;
  private final String[] names;
  private final Map<String, Integer> marks = new HashMap<>();
  private boolean isObject;
  private boolean repeatsAName;

  private Members(byte[] body, String[] names) {
    this.body = body;
    this.names = names;
  }

  /** The members of a body that have one of these names. */
  public static Members of(byte[] body, String... names) {
    try {
      return new Members(body, names).read(new JsonScan(body));
    } catch (HttpProblem malformed) {
      return new Members(body, names);
    }
  }

  private Members read(JsonScan scan) {
    isObject = scan.kind() == Kind.OBJECT;
    if (!isObject) {
      scan.skip();
      return this;
    }
    scan.open();
    for (var name = scan.nextField(names); name != null; name = scan.nextField(names)) {
      repeatsAName |= !name.equals(JsonScan.UNKNOWN) && marks.put(name, scan.mark()) != null;
      scan.skip();
    }
    return this;
  }

  /** False for malformed JSON, and for a value of another type. */
  public boolean isObject() {
    return isObject;
  }

  /** True when one of the requested names occurs twice. */
  public boolean repeatsAName() {
    return repeatsAName;
  }

  /** A string; null when it is missing. */
  public String text(String name) {
    var scan = before(name, Kind.STRING);
    return scan == null ? null : scan.text(null);
  }

  /** A string, or a number as it is written; null when it is missing. */
  public String textOrNumber(String name) {
    var scan = before(name, Kind.NUMBER);
    if (scan == null) {
      return text(name);
    }
    int start = scan.mark();
    scan.skip();
    return new String(body, start, scan.mark() - start, StandardCharsets.US_ASCII);
  }

  /** A number, which may be written as a string; null when it is missing. */
  public BigDecimal number(String name) {
    var text = textOrNumber(name);
    try {
      return text == null || text.length() > NUMBER_CHARS_MAX ? null : new BigDecimal(text.strip());
    } catch (NumberFormatException e) {
      return null;
    }
  }

  /** An object; without members when it is missing. */
  public Members object(String name) {
    var scan = before(name, Kind.OBJECT);
    var object = new Members(body, names);
    return scan == null ? object : object.read(scan);
  }

  public boolean hasList(String name) {
    return before(name, Kind.ARRAY) != null;
  }

  /** The number of elements of a list; 0 when it is missing. */
  public int size(String name) {
    return count(name, _ -> true);
  }

  /** True when there is such a list, and the rule holds for each of its elements. */
  public boolean all(String name, Predicate<Members> rule) {
    return hasList(name) && count(name, rule.negate()) == 0;
  }

  private int count(String name, Predicate<Members> rule) {
    var scan = before(name, Kind.ARRAY);
    int count = 0;
    if (scan != null) {
      scan.open();
      while (scan.nextElement()) {
        count += rule.test(new Members(body, names).read(scan)) ? 1 : 0;
      }
    }
    return count;
  }

  /** A scan that stands before a member's value; null unless the value is of this kind. */
  private JsonScan before(String name, Kind kind) {
    var mark = marks.get(name);
    var scan = mark == null ? null : new JsonScan(body, mark);
    return scan != null && scan.kind() == kind ? scan : null;
  }
}
