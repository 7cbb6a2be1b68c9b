package dev.queencell.broker.json;

import dev.queencell.api.json.JsonScan.Kind;
import dev.queencell.broker.store.Slice;
import dev.queencell.http.TraceContext;
import java.util.Arrays;
import java.util.HashSet;
import java.util.SequencedMap;
import java.util.Set;

/**
 * Normalises the headers that a producer sent with a message into their stored form: the text of
 * one JSON object with string values, which every reader copies unchanged.
 *
 * <p>Headers never cause a message to be refused, since clients put all sorts of values into that
 * field. A null is left out; other non-strings are kept as JSON text. Headers beyond the limits are
 * dropped, and the header {@value #DROPPED} says how many.
 */
public final class MessageHeaders {
  public static final int COUNT_MAX = 32;

  /** The limit of the stored JSON text, without {@link #DROPPED}. */
  public static final int BYTES_MAX = 4_096;

  private static final String DROPPED = "queen-headers-dropped";
  private static final byte[] DROPPED_FIRST = JsonOut.ascii("{\"" + DROPPED + "\":\"");

  /** Quotes, colon and comma of one header. */
  private static final int PUNCTUATION_BYTES = 6;

  private final JsonOut kept = new JsonOut(128).raw('{');
  private final Set<String> names = new HashSet<>();
  private int dropped;

  private MessageHeaders() {}

  /**
   * The headers to store; null for none.
   *
   * @param headers the JSON text of an item's field {@code headers}; null when it has none
   * @param traceparent the same of its field {@code traceparent}
   * @param tracestate the same of its field {@code tracestate}
   * @param ofRequest for an item without a valid trace context of its own; null for none
   */
  public static Slice of(
      Slice headers, Slice traceparent, Slice tracestate, TraceContext ofRequest) {
    if (headers == null && traceparent == null && ofRequest == null) {
      return null;
    }
    var result = new MessageHeaders();
    // The parent goes first, so that other headers never crowd it out, and the state goes last, so
    // that it crowds out no other header.
    result.addAll(headers, true);
    var trace = result.names.isEmpty() ? result.trace(traceparent, tracestate, ofRequest) : null;
    if (trace != null) {
      result.addText(TraceContext.PARENT, trace.parent());
    }
    result.addAll(headers, false);
    if (trace != null && !trace.state().isEmpty()) {
      result.addText(TraceContext.STATE, trace.state());
    }
    return result.text();
  }

  /** The broker's own headers, followed by as many of some stored headers as fit. */
  public static Slice prepended(SequencedMap<String, String> own, Slice stored) {
    var result = new MessageHeaders();
    own.forEach(result::addText);
    if (areIncomplete(stored)) {
      var scan = new BodyScan(stored);
      scan.open();
      scan.nextName();
      result.dropped = Integer.parseInt(scan.text(null));
    }
    result.addAll(stored, true);
    result.addAll(stored, false);
    return result.text();
  }

  /** An item's own trace context or else the request's. An invalid parent counts as dropped. */
  private TraceContext trace(Slice traceparent, Slice tracestate, TraceContext ofRequest) {
    var parent = textOf(traceparent);
    if (parent.isEmpty()) {
      return ofRequest;
    }
    var own = TraceContext.of(parent, textOf(tracestate));
    dropped += own == null ? 1 : 0;
    return own == null ? ofRequest : own;
  }

  /** Empty for an absent or null value. */
  private static String textOf(Slice json) {
    if (json == null) {
      return "";
    }
    var scan = new BodyScan(json);
    if (scan.skipNull()) {
      return "";
    }
    return scan.kind() == Kind.STRING ? scan.text(null) : json.text();
  }

  /** Whether some of the sent headers were dropped from these stored ones, which may be null. */
  public static boolean areIncomplete(Slice stored) {
    int length = DROPPED_FIRST.length;
    return stored != null
        && stored.length() > length
        && Arrays.equals(
            stored.array(), stored.offset(), stored.offset() + length, DROPPED_FIRST, 0, length);
  }

  private void addAll(Slice headers, boolean traceparent) {
    if (headers == null) {
      return;
    }
    var scan = new BodyScan(headers);
    if (scan.kind() != Kind.OBJECT) {
      dropped += traceparent || scan.kind() == Kind.NULL ? 0 : 1;
      return;
    }
    scan.open();
    for (var name = scan.nextName(); name != null; name = scan.nextName()) {
      var value = scan.raw();
      if (name.equals(TraceContext.PARENT) == traceparent) {
        add(name, value);
      }
    }
  }

  private void addText(String name, String text) {
    add(name, Slice.of(new JsonOut(text.length() + 2).string(text).toBytes()));
  }

  private void add(String name, Slice json) {
    var scan = new BodyScan(json);
    if (scan.kind() == Kind.NULL || name.equals(DROPPED) || names.contains(name)) {
      return;
    }
    var value = scan.kind() == Kind.STRING ? scan.utf8() : json;
    int nameBytes = Utf8.encodedLength(name);
    if (value == null
        || nameBytes < 0
        || names.size() == COUNT_MAX
        || (long) kept.size() + nameBytes + value.length() + PUNCTUATION_BYTES > BYTES_MAX + 1) {
      dropped++;
      return;
    }
    var header = new JsonOut(nameBytes + value.length() + PUNCTUATION_BYTES);
    header.string(name).raw(':').string(value);
    // Escapes count too. The two bytes are the comma before the header and the closing brace.
    if (kept.size() + header.size() + (names.isEmpty() ? 1 : 2) > BYTES_MAX) {
      dropped++;
      return;
    }
    kept.comma().raw(header);
    names.add(name);
  }

  private Slice text() {
    if (dropped == 0) {
      return names.isEmpty() ? null : Slice.of(kept.raw('}').toBytes());
    }
    var out = new JsonOut(kept.size() + 48).raw(DROPPED_FIRST).number(dropped).raw('"');
    if (!names.isEmpty()) {
      out.raw(',').raw(kept.buffer(), 1, kept.size() - 1);
    }
    return Slice.of(out.raw('}').toBytes());
  }
}
