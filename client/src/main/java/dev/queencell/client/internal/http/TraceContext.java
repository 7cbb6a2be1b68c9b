package dev.queencell.client.internal.http;

import java.util.ArrayList;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Validates the two headers of <a href="https://www.w3.org/TR/trace-context/">W3C Trace
 * Context</a>. The server stores a message's own headers unchecked, so the library applies the
 * server's rules itself; {@code TraceContextTest} checks that the two agree.
 */
public final class TraceContext {
  public static final String PARENT = "traceparent";
  public static final String STATE = "tracestate";

  private static final int STATE_MEMBERS_MAX = 32;
  private static final int STATE_CHARS_MAX = 512;

  /** No id is all zeros, and only versions after 00 may have further fields. */
  private static final Pattern PARENT_FORM =
      Pattern.compile(
          "(?!ff|00.{54})[0-9a-f]{2}-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}"
              + "(-[!-~&&[^,]]{0,64})?");

  private static final Pattern STATE_MEMBER =
      Pattern.compile("[a-z0-9][a-z0-9_*/@-]{0,255}=[ -~&&[^=]]{1,256}");

  private TraceContext() {}

  /** Removes an invalid parent with its state from headers, and the invalid members of a state. */
  public static void removeInvalid(Map<String, String> headers) {
    var parent = headers.get(PARENT);
    if (parent == null || !PARENT_FORM.matcher(parent).matches()) {
      headers.remove(PARENT);
      headers.remove(STATE);
    } else {
      headers.computeIfPresent(STATE, (name, state) -> validMembers(state));
    }
  }

  /** The first valid members that fit; null for none. */
  private static String validMembers(String state) {
    var kept = new ArrayList<String>();
    int available = STATE_CHARS_MAX;
    for (var part : state.split(",", -1)) {
      var member = part.strip();
      boolean fits = kept.size() < STATE_MEMBERS_MAX && member.length() <= available;
      if (fits && STATE_MEMBER.matcher(member).matches()) {
        kept.add(member);
        available -= member.length() + 1;
      }
    }
    return kept.isEmpty() ? null : String.join(",", kept);
  }
}
