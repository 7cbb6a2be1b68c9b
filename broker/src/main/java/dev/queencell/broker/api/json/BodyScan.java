package dev.queencell.broker.api.json;

import dev.queencell.api.json.JsonScan;
import dev.queencell.broker.storage.Slice;

/**
 * A streaming JSON scanner ({@link JsonScan}) for request bodies whose values will be stored. It
 * requires well-formed UTF-8, and returns values as slices of the body, byte for byte. Not
 * thread-safe.
 */
public final class BodyScan extends JsonScan {
  public BodyScan(byte[] body) {
    super(body);
    int invalid = Utf8.firstInvalid(body);
    if (invalid >= 0) {
      throw bad("invalid UTF-8 at byte " + invalid);
    }
  }

  /** Scans a value that {@link #raw} has checked. */
  public BodyScan(Slice value) {
    super(value.array(), value.offset());
  }

  /**
   * Validates that some bytes are one JSON value, and returns it without surrounding white space.
   */
  public static Slice whole(byte[] body) {
    var scan = new BodyScan(body);
    var value = scan.raw();
    scan.end();
    return value;
  }

  /** Consumes a value and returns its JSON text. */
  public Slice raw() {
    int start = mark();
    skip();
    return new Slice(body, start, mark() - start);
  }

  /** Consumes a string; returns its unescaped UTF-8, or null when it holds a lone surrogate. */
  public Slice utf8() {
    int start = mark();
    if (!skipString()) {
      return new Slice(body, start + 1, mark() - start - 2);
    }
    back(start);
    var text = text(null);
    return Utf8.encodedLength(text) < 0 ? null : Slice.utf8(text);
  }
}
