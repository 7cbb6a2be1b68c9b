package dev.queencell.broker.http;

import java.util.stream.Stream;

/** Names the options of a call that had no effect, in the answer's field {@code ignoredOptions}. */
public final class IgnoredOptions {
  private static final int NAMES_MAX = 20;
  private static final int NAME_CHARS_MAX = 64;

  private IgnoredOptions() {}

  /** Adds the field to an answer, unless there is no name. */
  public static Document addTo(Document answer, Stream<String> names) {
    var shown = names.limit(NAMES_MAX).map(IgnoredOptions::shortened).toList();
    return shown.isEmpty() ? answer : answer.put("ignoredOptions", shown);
  }

  private static String shortened(String name) {
    var kept =
        name.codePoints()
            .limit(NAME_CHARS_MAX)
            .map(point -> Character.getType(point) == Character.SURROGATE ? '?' : point)
            .toArray();
    return new String(kept, 0, kept.length);
  }
}
