package dev.queencell.broker.json;

import dev.queencell.api.json.JsonScan;
import dev.queencell.broker.store.Slice;

/**
 * A {@link JsonScan} for values that are stored: the body must be well-formed UTF-8, and values
 * come back as slices of it, byte for byte. Not thread-safe.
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

  /** The one JSON value that some bytes are, without white space around it. */
  public static Slice whole(byte[] body) {
    var scan = new BodyScan(body);
    var value = scan.raw();
    scan.end();
    return value;
  }

  /** Moves over a value and returns its text. */
  public Slice raw() {
    int start = mark();
    skip();
    return new Slice(body, start, mark() - start);
  }

  /**
   * Moves over a string; its UTF-8 without escapes, or null when it holds half a surrogate pair.
   */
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
