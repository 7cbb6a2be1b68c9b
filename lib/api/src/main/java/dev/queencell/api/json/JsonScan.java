package dev.queencell.api.json;

import dev.queencell.platform.HttpProblem;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A pull parser for JSON request bodies, which accepts only strict JSON syntax, apart from a
 * leading byte order mark. Broker and proxy both use this class, so they always read a body in the
 * same way.
 *
 * <p>Usage: open an object or an array, iterate over its fields or elements until there are no
 * more, and read or skip exactly one value after each. Error messages start with {@code bad body:
 * }. Not thread-safe.
 */
public class JsonScan {
  /** What {@link #nextField} returns for a name that is not among the known ones. */
  static final String UNKNOWN = "";

  /** The byte order mark that some editors and libraries put before a text. */
  private static final byte[] MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};

  /** The type of a JSON value, determined by its first byte. */
  public enum Kind {
    OBJECT,
    ARRAY,
    STRING,
    NUMBER,
    BOOLEAN,
    NULL
  }

  protected final byte[] body;
  private final JsonGrammar grammar;
  private int at;

  /** True between the opening of a container and its first member. */
  private boolean first;

  /** Where the last name begins that was unknown to {@link #nextField}. */
  private int unknownAt;

  /** Stands at the start of a body. Whether its strings are well-formed UTF-8 is not checked. */
  public JsonScan(byte[] body) {
    this(body, startsWithMark(body) ? MARK.length : 0);
  }

  /** Stands before a value inside a body. */
  public JsonScan(byte[] body, int mark) {
    this.body = body;
    this.grammar = new JsonGrammar(body);
    this.at = grammar.space(mark);
  }

  private static boolean startsWithMark(byte[] body) {
    return body.length >= MARK.length && Arrays.equals(body, 0, MARK.length, MARK, 0, MARK.length);
  }

  public static HttpProblem bad(String text) {
    return HttpProblem.badRequest("bad body: " + text);
  }

  /** The kind of the value that comes next. Malformed text counts as a number here. */
  public Kind kind() {
    return switch (grammar.byteAt(at)) {
      case '{' -> Kind.OBJECT;
      case '[' -> Kind.ARRAY;
      case '"' -> Kind.STRING;
      case 't', 'f' -> Kind.BOOLEAN;
      case 'n' -> Kind.NULL;
      default -> Kind.NUMBER;
    };
  }

  /** Enters the object or array that comes next. */
  public void open() {
    at++;
    first = true;
  }

  /**
   * Moves to the next field of the object that was opened last.
   *
   * @return the name if it is one of {@code known}, else {@link #UNKNOWN}; null at the end
   */
  public String nextField(String... known) {
    if (!nextMember('}')) {
      return null;
    }
    int start = at;
    int end = grammar.string(at);
    at = grammar.space(grammar.symbol(grammar.space(end), ':'));
    for (var name : known) {
      if (isText(start, end, name)) {
        return name;
      }
    }
    unknownAt = start;
    if (!grammar.hadEscape()) {
      return UNKNOWN;
    }
    var written = JsonStrings.decode(body, start + 1, end - 1);
    for (var name : known) {
      if (name.equals(written)) {
        return name;
      }
    }
    return UNKNOWN;
  }

  /** The name for which {@link #nextField} has just returned {@link #UNKNOWN}. */
  public String unknownName() {
    int valueAt = at;
    at = unknownAt;
    var name = text(null);
    at = valueAt;
    return name;
  }

  /** Moves to the next field, whatever its name; null at the end of the object. */
  public String nextName() {
    if (!nextMember('}')) {
      return null;
    }
    var name = text(null);
    at = grammar.space(grammar.symbol(grammar.space(at), ':'));
    return name;
  }

  /** The position before the next value, for {@link #back}. */
  public int mark() {
    return at;
  }

  /** Goes back in front of a value, to read it once more. */
  public void back(int mark) {
    at = mark;
  }

  /** Moves to the next element of the array that was opened last; false at its end. */
  public boolean nextElement() {
    return nextMember(']');
  }

  /** Moves over a value, whatever it is. */
  public void skip() {
    at = grammar.value(at);
  }

  /** Moves over the value that comes next if it is null, and says whether it was. */
  public boolean skipNull() {
    boolean isNull = kind() == Kind.NULL;
    if (isNull) {
      skip();
    }
    return isNull;
  }

  /** Moves over a string, and says whether it holds an escape. */
  public boolean skipString() {
    at = grammar.string(at);
    return grammar.hadEscape();
  }

  /**
   * Moves over a string and returns it; half a surrogate pair in it stays one.
   *
   * @param guess returned itself when it is the text, so that neighbours that name the same queue
   *     share one string; may be null
   */
  public String text(String guess) {
    int start = at;
    at = grammar.string(at);
    if (guess != null && isText(start, at, guess)) {
      return guess;
    }
    return grammar.hadEscape()
        ? JsonStrings.decode(body, start + 1, at - 1)
        : new String(body, start + 1, at - start - 2, StandardCharsets.UTF_8);
  }

  /**
   * Moves on if the body continues with the very bytes that stand between two earlier marks, the
   * second of them behind a value.
   */
  public boolean skipRepeated(int from, int to) {
    int end = at + (to - from);
    boolean repeated = end <= body.length && Arrays.equals(body, from, to, body, at, end);
    if (repeated) {
      at = end;
      first = false;
    }
    return repeated;
  }

  /** Refuses anything but white space behind the document. */
  public void end() {
    if (grammar.space(at) < body.length) {
      throw bad("unexpected data after the JSON document at byte " + grammar.space(at));
    }
  }

  private boolean nextMember(char close) {
    at = grammar.space(at);
    if (grammar.byteAt(at) == close) {
      at++;
      first = false;
      return false;
    }
    if (!first) {
      at = grammar.space(grammar.symbol(at, ','));
    }
    first = false;
    return true;
  }

  /** Whether the last string, in [start, end), is plain ASCII without escapes and this text. */
  private boolean isText(int start, int end, String text) {
    int length = text.length();
    if (end - start - 2 != length || grammar.hadEscape()) {
      return false;
    }
    for (int i = 0; i < length; i++) {
      if (body[start + 1 + i] != text.charAt(i)) {
        return false;
      }
    }
    return true;
  }
}
