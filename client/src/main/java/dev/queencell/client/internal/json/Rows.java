package dev.queencell.client.internal.json;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * An index over a JSON response that has an object for each message: a table of slices of the
 * response's bytes. One pass locates the wanted values, and a value is decoded only when it is
 * accessed. Field names are compared as they are written, without unescaping. Immutable once
 * parsed.
 */
public final class Rows {
  private static final byte[] MESSAGES = JsonBytes.ascii("messages\"");
  private static final byte[] TRUE = JsonBytes.ascii("true");

  public final byte[] bytes;
  private final JsonText text;
  private final byte[][] columns;

  /** Start and end of each value, row by row; both are 0 for a value that is absent. */
  private int[] bounds;

  private int size;

  /** Start and end of each wanted field beside the rows. */
  private final int[] fieldBounds;

  /** Where the per-message objects are located in a JSON response. */
  enum Shape {
    ARRAY,
    ARRAY_OR_ONE_ROW,
    UNDER_MESSAGES
  }

  Rows(byte[] body, Shape shape, byte[][] columns) {
    this(body, shape, columns, new byte[0][]);
  }

  /** Also finds these fields beside the rows. A response of another shape is malformed. */
  Rows(byte[] body, Shape shape, byte[][] columns, byte[][] fields) {
    this.columns = columns;
    fieldBounds = new int[2 * fields.length];
    bytes = body;
    text = new JsonText(body);
    bounds = new int[2 * columns.length];
    try {
      if (shape == Shape.UNDER_MESSAGES) {
        readObject(0, fields, fieldBounds, 0, /* isTop= */ true);
      } else if (shape == Shape.ARRAY_OR_ONE_ROW && bytes[text.afterSpace(0)] == '{') {
        readRow(0);
      } else {
        readArray(0);
      }
    } catch (IndexOutOfBoundsException e) {
      throw Json.malformed("unexpected end of the response");
    }
  }

  /** The names of the wanted values, which are numbered from 0. */
  static byte[][] columns(String... names) {
    return Arrays.stream(names).map(JsonBytes::ascii).toArray(byte[][]::new);
  }

  private int readArray(int from) {
    int at = text.afterSpace(text.after('[', from));
    while (bytes[at] != ']') {
      at = text.afterSpace(readRow(text.afterComma(at)));
    }
    return at + 1;
  }

  private int readRow(int from) {
    int base = 2 * columns.length * size++;
    if (base == bounds.length) {
      bounds = Arrays.copyOf(bounds, 2 * base);
    }
    return readObject(from, columns, bounds, base, /* isTop= */ false);
  }

  /** Writes the bounds of the named values into {@code found}, from index {@code base} on. */
  private int readObject(int from, byte[][] names, int[] found, int base, boolean isTop) {
    int at = text.afterSpace(text.after('{', from));
    while (bytes[at] != '}') {
      int name = text.after('"', text.afterComma(at));
      int afterName = text.afterString(name);
      int start = text.afterSpace(text.after(':', afterName));
      boolean hasRows = isTop && bytes[start] == '[' && text.startsWith(MESSAGES, name);
      int end = hasRows ? readArray(start) : text.afterValue(start);
      int index = indexOf(names, name, afterName - 1);
      if (index >= 0) {
        found[base + 2 * index] = start;
        found[base + 2 * index + 1] = end;
      }
      at = text.afterSpace(end);
    }
    return at + 1;
  }

  /** Which of the names stands between two positions; -1 for none. */
  private int indexOf(byte[][] names, int from, int to) {
    for (int i = 0; i < names.length; i++) {
      if (names[i].length == to - from && text.startsWith(names[i], from)) {
        return i;
      }
    }
    return -1;
  }

  /** A field beside the rows as a tree, which is a missing node when the field is absent. */
  JsonNode field(int field) {
    int start = fieldBounds[2 * field];
    int end = fieldBounds[2 * field + 1];
    return start == end
        ? MissingNode.getInstance()
        : Json.tree(Arrays.copyOfRange(bytes, start, end));
  }

  int size() {
    return size;
  }

  /** Where a value begins, with its quote or bracket. */
  public int start(int row, int column) {
    return bounds[2 * (row * columns.length + column)];
  }

  public int end(int row, int column) {
    return bounds[2 * (row * columns.length + column) + 1];
  }

  /** Whether a value is written as these bytes. */
  boolean is(int row, int column, byte[] token) {
    int start = start(row, column);
    return end(row, column) - start == token.length && text.startsWith(token, start);
  }

  boolean isTrue(int row, int column) {
    return is(row, column, TRUE);
  }

  /** A whole number without a sign; 0 when the value is something else. */
  public long number(int row, int column) {
    long number = 0;
    for (int i = start(row, column); i < end(row, column); i++) {
      if (bytes[i] < '0' || bytes[i] > '9') {
        return 0;
      }
      number = number * 10 + bytes[i] - '0';
    }
    return number;
  }

  /** A string; empty when the value is absent or something else. */
  public String string(int row, int column) {
    int start = start(row, column);
    int length = end(row, column) - start;
    if (length == 0 || bytes[start] != '"') {
      return "";
    }
    var plain = new String(bytes, start + 1, length - 2, StandardCharsets.UTF_8);
    return plain.contains("\\") ? tree(row, column).asString("") : plain;
  }

  /** A value as a tree, which is a missing node when the value is absent. */
  public JsonNode tree(int row, int column) {
    return Json.tree(Arrays.copyOfRange(bytes, start(row, column), end(row, column)));
  }
}
