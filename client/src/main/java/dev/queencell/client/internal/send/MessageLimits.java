package dev.queencell.client.internal.send;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.client.internal.http.TraceContext;
import dev.queencell.client.internal.json.Json;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The rules by which every cell refuses a message, whatever its plan and queue, for a sender that
 * must know before it sends. {@code ProducerIT} checks that the broker agrees.
 */
public final class MessageLimits {
  private static final int NAME_BYTES_MAX = 255;
  private static final int ID_BYTES_MAX = 65_535;
  private static final int HEADERS_MAX = 32;
  private static final int HEADERS_BYTES_MAX = 4_096;
  private static final int PAYLOAD_BYTES_MAX = 16 << 20;

  private static final Pattern UNFIT_FOR_PATH =
      Pattern.compile("\\p{Cntrl}|(^|[/\\\\])\\.\\.?(\\z|[/\\\\])");

  private MessageLimits() {}

  /** Throws an {@link IllegalArgumentException} that names the field at fault. */
  public static void check(
      String queue, String partition, String id, Map<String, String> headers, byte[] payload) {
    checkName("the queue's name", queue);
    checkName("the partition's name", partition);
    checkText("the transaction id", id, ID_BYTES_MAX);
    var own = new HashMap<>(headers);
    own.remove(TraceContext.PARENT);
    own.remove(TraceContext.STATE);
    requireAtMost("the number of headers", own.size(), HEADERS_MAX);
    requireAtMost("the headers' length in bytes", Json.bytes(own).length, HEADERS_BYTES_MAX);
    requireAtMost("the payload's length in bytes", payload.length, PAYLOAD_BYTES_MAX);
  }

  private static void checkName(String field, String name) {
    require(!name.isEmpty(), field + " is empty");
    require(
        !UNFIT_FOR_PATH.matcher(name).find(),
        field + " holds a control character, or the path segment '.' or '..'");
    checkText(field, name, NAME_BYTES_MAX);
  }

  private static void checkText(String field, String text, int bytesMax) {
    require(text.indexOf('\0') < 0, field + " holds U+0000");
    requireAtMost("the length in bytes of " + field, text.getBytes(UTF_8).length, bytesMax);
  }

  private static void requireAtMost(String what, int value, int most) {
    if (value > most) {
      throw new IllegalArgumentException("%s is %d; at most %d".formatted(what, value, most));
    }
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new IllegalArgumentException(problem);
    }
  }
}
