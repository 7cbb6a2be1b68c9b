package dev.queencell.http;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * A validated W3C trace context: the {@code traceparent} and {@code tracestate} headers of
 * distributed tracing.
 *
 * @param state the members of {@code tracestate} that fit its size limits; empty for none
 */
public record TraceContext(String parent, String state) {
  /** The name of an HTTP header, of a message's header and of an item's field. */
  public static final String PARENT = "traceparent";

  /** The same for the state. */
  public static final String STATE = "tracestate";

  /** A request's state is stored with each item, so a small body could fill much memory. */
  public static final int ITEMS_WITH_STATE_MAX = 1_000;

  public static final int STATE_CHARS_MAX = 512;
  private static final int MEMBERS_MAX = 32;

  /** No id is all zeros, the version is not ff, and only a version above 00 may have more parts. */
  private static final Pattern VALID_PARENT =
      Pattern.compile(
          "(?!ff|00.{54})[0-9a-f]{2}-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}"
              + "(?:-[!-~&&[^,]]{0,64})?");

  private static final Pattern VALID_MEMBER =
      Pattern.compile("[a-z0-9][a-z0-9_*/@-]{0,255}=[ -~&&[^=]]{1,256}");

  /**
   * The context of a request; null unless the request has one valid {@code traceparent}.
   *
   * @param headers gives the values of all of the request's headers with a name
   */
  public static TraceContext ofRequest(Function<String, List<String>> headers) {
    var parents = headers.apply(PARENT);
    return parents.size() == 1
        ? of(parents.getFirst(), String.join(",", headers.apply(STATE)))
        : null;
  }

  /** The context of two texts; null when the parent is invalid, since a state needs its parent. */
  public static TraceContext of(String parent, String state) {
    return VALID_PARENT.matcher(parent).matches()
        ? new TraceContext(parent, validMembers(state))
        : null;
  }

  /** Keeps the first members, which are the newest. A member is kept whole or not at all. */
  private static String validMembers(String state) {
    var members = new ArrayList<String>();
    int chars = 0;
    for (int from = 0; from < state.length() && members.size() < MEMBERS_MAX; ) {
      int comma = state.indexOf(',', from);
      int end = comma < 0 ? state.length() : comma;
      var member = state.substring(from, end).strip();
      if (chars + member.length() <= STATE_CHARS_MAX && VALID_MEMBER.matcher(member).matches()) {
        members.add(member);
        chars += member.length() + 1;
      }
      from = end + 1;
    }
    return String.join(",", members);
  }

  public TraceContext withoutState() {
    return new TraceContext(parent, "");
  }
}
