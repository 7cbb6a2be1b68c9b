package dev.queencell.proxy.body;

import dev.queencell.http.HttpProblem;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;

/**
 * One pass over a produce body: counts the pushed messages, measures each payload in bytes as it
 * stands in the body, and notes which queues and partitions are named. The parser walks tokens; no
 * tree is built and payloads are never decoded.
 *
 * <p>A body may repeat a key. Which one the broker would take is not known here, so that every
 * {@code items} list counts and the largest payload of an item is the one that is measured.
 *
 * <p>Not thread-safe; one use.
 */
public final class PushScan {
  /** Where the messages of a body are. */
  public enum Shape {
    /** {@code {"items": […]}}. */
    PUSH("items"),
    /** {@code {"operations": […]}} with flat and nested pushes, and acks that don't count. */
    TRANSACTION("operations"),
    /** {@code {"push_items": […]}} of a stream's cycle. */
    CYCLE("push_items"),
    /** {@code {"messages": […]}} of an ephemeral push. */
    EPHEMERAL("messages"),
    /** Operations on keys or locks, in any list of the body or as a bare list: no messages. */
    KV(""),
    /** Operations on timers, likewise: each schedule is a message. */
    TIMERS("");

    private final String list;

    Shape(String list) {
      this.list = list;
    }
  }

  /** A partition that the body pushes to. */
  public record Pair(String queue, String partition) {}

  /**
   * The result of a scan.
   *
   * @param items pushed messages
   * @param largestIndex index of the message with the largest payload; -1 without messages
   * @param largestBytes size of that payload
   * @param payloadBytes of all payloads and their headers together
   * @param pairs the partitions, each once per run of equal ones; empty when they were not asked
   *     for
   */
  public record Found(
      long items,
      int largestIndex,
      long largestBytes,
      long payloadBytes,
      List<Pair> pairs,
      State state) {}

  /**
   * The operations on keys and timers in a body.
   *
   * @param grows true unless every operation is known to leave the tenant's data as it is, or to
   *     shrink it
   * @param bytes of the operations that grow it
   */
  public record State(boolean hasKv, boolean hasTimers, boolean grows, long bytes) {
    static final State NONE = new State(false, false, false, 0);
  }

  private static final Set<String> KV_NOT_GROWING =
      Set.of("get", "getMany", "getPrefix", "check", "delete", "renew", "release");
  private static final Set<String> TIMERS_NOT_GROWING = Set.of("cancel");

  /** Deeper nesting is refused: a parser remembers every level. */
  public static final int DEPTH_MAX = 10_000;

  /** The broker keeps no more of a message's headers. */
  private static final int HEADERS_BYTES_MAX = 4_096;

  /** Five times the largest batch of a plan; the pairs of a whole body would fill the heap. */
  private static final int PAIRS_MAX = 50_000;

  private static final String PARTITION_DEFAULT = "Default";

  /** Everything but depth is bounded by the size of the body. */
  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(DEPTH_MAX)
                  .maxStringLength(Integer.MAX_VALUE)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .build())
          .build();

  private final boolean wantsPairs;
  private final List<Pair> pairs = new ArrayList<>();
  private State state = State.NONE;
  private long items;
  private int largestIndex = -1;
  private long largestBytes = -1;
  private long payloadBytes;

  private PushScan(boolean wantsPairs) {
    this.wantsPairs = wantsPairs;
  }

  /**
   * Scans a body.
   *
   * @param wantsPairs whether the partitions are needed; leaving them out saves their strings
   * @return what was found, or null when the body is not JSON and the broker has to say so
   * @throws HttpProblem 400 for a body that the broker might read where this can't
   */
  public static Found scan(byte[] body, Shape shape, boolean wantsPairs) {
    if (shape == Shape.PUSH) {
      var plain = new PushScan(wantsPairs);
      if (new PlainPush(body, plain, wantsPairs).walk()) {
        return plain.found();
      }
    }
    return parse(body, shape, wantsPairs);
  }

  /** The same without the fast path of {@link PlainPush}. */
  static Found parse(byte[] body, Shape shape, boolean wantsPairs) {
    refuseWideEncodings(body);
    var scan = new PushScan(wantsPairs);
    try (var parser = FACTORY.createParser(ObjectReadContext.empty(), body)) {
      if (parser.nextToken() == JsonToken.START_OBJECT) {
        scan.object(parser, shape);
      } else if (parser.currentToken() == JsonToken.START_ARRAY && shape.list.isEmpty()) {
        scan.stateOperations(parser, shape == Shape.TIMERS);
      }
    } catch (StreamConstraintsException e) {
      throw unreadable("bad body: nested deeper than %d levels".formatted(DEPTH_MAX));
    } catch (JacksonException e) {
      return null;
    }
    return scan.found();
  }

  private Found found() {
    return new Found(items, largestIndex, largestBytes, payloadBytes, pairs, state);
  }

  private void object(JsonParser parser, Shape shape) {
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      var name = parser.currentName();
      boolean isList = parser.nextToken() == JsonToken.START_ARRAY;
      if (isList && shape.list.isEmpty()) {
        stateOperations(parser, shape == Shape.TIMERS);
      } else if (isList
          && shape == Shape.TRANSACTION
          && (name.equals("kv") || name.equals("timers"))) {
        stateOperations(parser, name.equals("timers"));
      } else if (!isList || !shape.list.equals(name)) {
        parser.skipChildren();
      } else if (shape == Shape.TRANSACTION) {
        operations(parser);
      } else {
        items(parser, shape == Shape.CYCLE);
      }
    }
  }

  private void operations(JsonParser parser) {
    while (isInList(parser.nextToken())) {
      if (parser.currentToken() == JsonToken.START_OBJECT) {
        operation(parser);
      } else {
        parser.skipChildren();
      }
    }
  }

  /**
   * Each element is a message.
   *
   * @param orData whether a payload may also be called that
   */
  private void items(JsonParser parser, boolean orData) {
    while (isInList(parser.nextToken())) {
      if (parser.currentToken() == JsonToken.START_OBJECT) {
        item(parser, orData);
      } else {
        parser.skipChildren();
        count(0, null, null);
      }
    }
  }

  private static boolean isInList(JsonToken token) {
    return token != JsonToken.END_ARRAY && token != null;
  }

  private void item(JsonParser parser, boolean orData) {
    long bytes = 0;
    String queue = null;
    String partition = null;
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      var name = parser.currentName();
      parser.nextToken();
      if (name.equals("payload") || (orData && name.equals("data"))) {
        bytes = Math.max(bytes, measure(parser));
      } else if (name.equals("headers") || name.equals("traceparent")) {
        countHeaders(measure(parser));
      } else if (wantsPairs && name.equals("queue")) {
        queue = text(parser);
      } else if (wantsPairs && name.equals("partition")) {
        partition = text(parser);
      } else {
        parser.skipChildren();
      }
    }
    count(bytes, queue, partition);
  }

  /** A flat push is one message, a nested one as many as its items, an ack none. */
  private void operation(JsonParser parser) {
    boolean saysAck = false;
    boolean saysOther = false;
    boolean isNested = false;
    long bytes = 0;
    String queue = null;
    String partition = null;
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      var name = parser.currentName();
      var token = parser.nextToken();
      switch (name) {
        case "type" -> {
          boolean ack = "ack".equals(text(parser));
          saysAck |= ack;
          saysOther |= !ack;
        }
        case "items" -> {
          isNested = token == JsonToken.START_ARRAY;
          if (isNested) {
            items(parser, true);
          } else {
            parser.skipChildren();
          }
        }
        case "headers", "traceparent" -> countHeaders(measure(parser));
        case "payload", "data" -> bytes = Math.max(bytes, measure(parser));
        case "queue" -> queue = text(parser);
        case "partition" -> partition = text(parser);
        default -> parser.skipChildren();
      }
    }
    if (!isNested && (saysOther || !saysAck)) {
      count(bytes, queue, partition);
    }
  }

  private void stateOperations(JsonParser parser, boolean timers) {
    while (isInList(parser.nextToken())) {
      long start = parser.currentTokenLocation().getByteOffset();
      boolean grows =
          parser.currentToken() != JsonToken.START_OBJECT || stateOperation(parser, timers);
      parser.skipChildren();
      long bytes = grows ? parser.currentLocation().getByteOffset() - start : 0;
      state =
          new State(
              state.hasKv() || !timers,
              state.hasTimers() || timers,
              state.grows() || grows,
              state.bytes() + bytes);
    }
  }

  /** True when the operation may grow the tenant's data. */
  private boolean stateOperation(JsonParser parser, boolean timers) {
    var names = new HashSet<String>();
    long base64Bytes = 0;
    String queue = null;
    String partition = null;
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      var name = parser.currentName();
      parser.nextToken();
      switch (name) {
        case "op" -> names.add(String.valueOf(text(parser)));
        case "payload" -> base64Bytes = Math.max(base64Bytes, measure(parser));
        case "queue" -> queue = text(parser);
        case "partition" -> partition = text(parser);
        default -> parser.skipChildren();
      }
    }
    boolean grows =
        names.isEmpty() || !(timers ? TIMERS_NOT_GROWING : KV_NOT_GROWING).containsAll(names);
    if (timers && grows) {
      // Without quotes and padding. The room that a timer takes is counted as state.
      note(Math.max(0, (base64Bytes - 4) * 3 / 4), queue, partition);
    }
    return grows;
  }

  /** The length of the current value as it stands in the body, quotes and inner blanks included. */
  private static long measure(JsonParser parser) {
    long start = parser.currentTokenLocation().getByteOffset();
    parser.skipChildren();
    // A string is read lazily: only then does the parser stand behind it.
    parser.finishToken();
    return parser.currentLocation().getByteOffset() - start;
  }

  private static String text(JsonParser parser) {
    if (parser.currentToken() == JsonToken.VALUE_STRING) {
      return parser.getString();
    }
    parser.skipChildren();
    return null;
  }

  /** Headers take room, but the limit on a payload's size leaves them out. */
  void countHeaders(long bytes) {
    payloadBytes += Math.min(bytes, HEADERS_BYTES_MAX);
  }

  void count(long bytes, String queue, String partition) {
    payloadBytes += bytes;
    note(bytes, queue, partition);
  }

  private void note(long bytes, String queue, String partition) {
    if (bytes > largestBytes) {
      largestBytes = bytes;
      largestIndex = (int) items;
    }
    items++;
    if (wantsPairs && queue != null) {
      var pair =
          new Pair(queue, partition == null || partition.isEmpty() ? PARTITION_DEFAULT : partition);
      if (pairs.isEmpty() || !pairs.getLast().equals(pair)) {
        if (pairs.size() == PAIRS_MAX) {
          throw new HttpProblem(
              413,
              "the request changes its partition more than %d times".formatted(PAIRS_MAX),
              "payload_too_large");
        }
        pairs.add(pair);
      }
    }
  }

  /** UTF-16 and UTF-32 have no byte offsets here, but a lenient broker might well read them. */
  private static void refuseWideEncodings(byte[] body) {
    for (int i = 0; i < Math.min(body.length, 4); i++) {
      if (body[i] == 0 || body[i] == (byte) 0xfe || body[i] == (byte) 0xff) {
        throw unreadable("bad body: it takes JSON in UTF-8");
      }
    }
  }

  /** Refuses a body that must not pass uncounted. */
  private static HttpProblem unreadable(String text) {
    return new HttpProblem(400, text, "invalid_request");
  }
}
