package dev.queencell.broker.api.json;

import dev.queencell.api.json.JsonScan.Kind;
import dev.queencell.broker.storage.Slice;
import dev.queencell.http.TraceContext;
import dev.queencell.platform.HttpProblem;
import java.util.HashSet;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Function;

/**
 * Normalises the headers that a producer sent with a message into their stored form: the text of
 * one JSON object with string values, which every reader copies unchanged. A null is left out;
 * other non-strings are kept as JSON text.
 *
 * <p>The limits apply to what the producer has chosen. A trace context comes on top, also one that
 * a consumer passes on among the headers that it got, so tracing never gets a message refused.
 */
public final class MessageHeaders {
  private static final int COUNT_MAX = 32;

  /** The limit of the stored JSON text. */
  private static final int BYTES_MAX = 4_096;

  private static final String TOO_LONG = "is more than %d bytes of JSON".formatted(BYTES_MAX);

  private static final String TOO_MANY = "holds more than %d entries".formatted(COUNT_MAX);

  private final JsonOut text = new JsonOut(128).raw('{');
  private final Set<String> names = new HashSet<>();

  private MessageHeaders() {}

  /**
   * The headers to store; null for none.
   *
   * @param headers the JSON text of an item's field {@code headers}; null when it has none
   * @param traceparent the same of its field {@code traceparent}
   * @param tracestate the same of its field {@code tracestate}
   * @param ofRequest for an item without a valid trace context of its own; null for none
   * @param refusal makes the error that is thrown for a problem of {@code headers}
   */
  public static Slice of(
      Slice headers,
      Slice traceparent,
      Slice tracestate,
      TraceContext ofRequest,
      Function<String, HttpProblem> refusal) {
    if (headers == null && traceparent == null && ofRequest == null) {
      return null;
    }
    var result = new MessageHeaders();
    if (headers != null) {
      result.addSent(new BodyScan(headers), refusal);
    }
    var own = traceparent == null ? null : TraceContext.of(textOf(traceparent), textOf(tracestate));
    var trace = own == null ? ofRequest : own;
    if (trace != null && !result.names.contains(TraceContext.PARENT)) {
      result.add(TraceContext.PARENT, Slice.utf8(trace.parent()));
      if (!trace.state().isEmpty()) {
        result.add(TraceContext.STATE, Slice.utf8(trace.state()));
      }
    }
    return result.stored();
  }

  /** The broker's own headers, followed by some stored ones, which may be null. */
  public static Slice prepended(SequencedMap<String, String> own, Slice stored) {
    var result = new MessageHeaders();
    own.forEach((name, value) -> result.add(name, Slice.utf8(value)));
    if (stored != null) {
      var scan = new BodyScan(stored);
      scan.open();
      for (var name = scan.nextName(); name != null; name = scan.nextName()) {
        result.add(name, valueOf(scan));
      }
    }
    return result.stored();
  }

  private void addSent(BodyScan scan, Function<String, HttpProblem> refusal) {
    if (scan.kind() != Kind.OBJECT) {
      // PHP and Lua write an empty map as an empty array.
      if (scan.skipNull() || scan.raw().text().equals("[]")) {
        return;
      }
      throw refusal.apply("must be an object");
    }
    int count = 0;
    int bytes = 1;
    scan.open();
    for (var name = scan.nextName(); name != null; name = scan.nextName()) {
      if (scan.skipNull()) {
        continue;
      }
      var value = valueOf(scan);
      if (value == null || Utf8.encodedLength(name) < 0) {
        throw refusal.apply("holds a lone surrogate, which no UTF-8 text can hold");
      }
      // A header that can never fit is not copied first.
      if ((long) name.length() + value.length() > BYTES_MAX) {
        throw refusal.apply(TOO_LONG);
      }
      int before = text.size();
      if (add(name, value) && !isTraceContext(name, value)) {
        // The first header has no comma, and pays for the closing brace instead.
        bytes += text.size() - before + (names.size() == 1 ? 1 : 0);
        if (++count > COUNT_MAX || bytes > BYTES_MAX) {
          throw refusal.apply(count > COUNT_MAX ? TOO_MANY : TOO_LONG);
        }
      }
    }
  }

  private static boolean isTraceContext(String name, Slice value) {
    return (name.equals(TraceContext.PARENT) || name.equals(TraceContext.STATE))
        && value.length() <= TraceContext.STATE_CHARS_MAX;
  }

  /** A string's UTF-8, or null if it has none; the JSON text of any other value. */
  private static Slice valueOf(BodyScan scan) {
    return scan.kind() == Kind.STRING ? scan.utf8() : scan.raw();
  }

  /** Empty unless the value is a string. */
  private static String textOf(Slice json) {
    var scan = json == null ? null : new BodyScan(json);
    return scan != null && scan.kind() == Kind.STRING ? scan.text(null) : "";
  }

  /** Adds a header; false if there is one of that name, which stays. */
  private boolean add(String name, Slice value) {
    boolean isNew = names.add(name);
    if (isNew) {
      text.comma().string(name).raw(':').string(value);
    }
    return isNew;
  }

  private Slice stored() {
    return names.isEmpty() ? null : Slice.of(text.raw('}').toBytes());
  }
}
