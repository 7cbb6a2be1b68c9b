package dev.queencell.proxy.body;

import dev.queencell.api.json.BinaryPush;
import dev.queencell.api.json.JsonScan;
import dev.queencell.api.json.JsonScan.Kind;
import dev.queencell.platform.HttpProblem;
import java.util.Arrays;
import java.util.Set;

/**
 * Scans the JSON body of a request that may store data: counts its messages, measures their
 * payloads, and detects key-value and timer operations. It uses the broker's own {@link JsonScan},
 * so the broker rejects every body that can't be read here.
 *
 * <p>If a field or list is repeated, the last one counts, as at the broker. So each list is counted
 * by its own instance. Not thread-safe.
 */
public final class PushScan {
  /** The kinds of request body, each with the names of the JSON arrays that hold its items. */
  @SuppressWarnings("ImmutableEnumChecker") // The scan takes an array, and never changes it.
  public enum Shape {
    /** {@code {"items": […]}}. */
    PUSH("items"),
    /**
     * {@code {"operations": […]}} with flat and nested pushes and acks, plus key-value and timer
     * operations.
     */
    TRANSACTION("operations", "kv", "timers"),
    /** {@code {"push_items": […]}} of a stream's cycle. */
    CYCLE("push_items"),
    /** {@code {"messages": […]}} of an ephemeral push. */
    EPHEMERAL("messages"),
    /** Operations on keys or locks, as {@code {"operations": […]}} or a bare list: no messages. */
    KV("operations"),
    /** Operations on timers, in the same two forms: each timer that is set counts as a message. */
    TIMERS("operations");

    private final String[] lists;

    Shape(String... lists) {
      this.lists = lists;
    }
  }

  /**
   * The result of scanning a request body: its messages, and its key-value and timer operations.
   */
  public record Found(Messages messages, State state) {
    private static final Found NOTHING = new Found(Messages.NONE, State.NONE);
  }

  /**
   * Whether a request body contains key-value or timer operations, and whether they can add data.
   *
   * @param grows false only if every operation is known to leave the tenant's data unchanged or to
   *     shrink it
   */
  public record State(boolean hasKv, boolean hasTimers, boolean grows) {
    static final State NONE = new State(false, false, false);

    private State plus(State next) {
      return new State(hasKv || next.hasKv, hasTimers || next.hasTimers, grows || next.grows);
    }
  }

  private static final Set<String> KV_NOT_GROWING =
      Set.of("get", "getMany", "getPrefix", "check", "delete", "renew", "release");
  private static final Set<String> TIMERS_NOT_GROWING = Set.of("cancel");

  /** The {@code {}} that the broker stores where a payload may be left out. */
  private static final int EMPTY_PAYLOAD_BYTES = 2;

  private static final String[] ITEM_FIELDS = {"queue", "payload", "data", "type", "items"};
  private static final String[] STATE_FIELDS = {"op", "payload"};

  private final JsonScan scan;
  private final Shape shape;

  private State state = State.NONE;
  private long items;
  private int largestIndex = -1;
  private long largestBytes = -1;

  private PushScan(JsonScan scan, Shape shape) {
    this.scan = scan;
    this.shape = shape;
  }

  /**
   * Scans a body.
   *
   * @return the result, or null when the body is not JSON, which the broker will report
   * @throws HttpProblem 400 for a body in UTF-16 or UTF-32, 415 for a binary push
   */
  public static Found scan(byte[] body, Shape shape) {
    if (shape == Shape.PUSH) {
      BinaryPush.refuse(body);
    }
    refuseWideEncodings(body);
    try {
      return body(new JsonScan(body), shape);
    } catch (HttpProblem refusal) {
      if (refusal.status() == 400) {
        return null;
      }
      throw refusal;
    }
  }

  /** The cause and its place, for a body that {@link #scan} could not read. */
  public static String whyUnreadable(byte[] body, Shape shape) {
    try {
      var _ = body(new JsonScan(body), shape);
    } catch (HttpProblem refusal) {
      return refusal.getMessage();
    }
    throw new IllegalArgumentException("the body is readable");
  }

  private static Found body(JsonScan scan, Shape shape) {
    if (scan.kind() != Kind.OBJECT) {
      boolean mayBeBare = shape == Shape.KV || shape == Shape.TIMERS;
      return new PushScan(scan, shape).list(mayBeBare ? "operations" : "");
    }
    var names = shape.lists;
    var lists = new Found[names.length];
    Arrays.fill(lists, Found.NOTHING);
    scan.open();
    for (var name = scan.nextField(names); name != null; name = scan.nextField(names)) {
      if (name.isEmpty()) {
        scan.skip();
      } else {
        lists[Arrays.asList(names).indexOf(name)] = new PushScan(scan, shape).list(name);
      }
    }
    var found = lists[0];
    for (int i = 1; i < lists.length; i++) {
      found = new Found(found.messages.plus(lists[i].messages), found.state.plus(lists[i].state));
    }
    return found;
  }

  /** Counts the next value if it is an array with a known name. */
  private Found list(String name) {
    if (name.isEmpty() || scan.kind() != Kind.ARRAY) {
      scan.skip();
    } else if (shape == Shape.KV || name.equals("kv")) {
      stateOperations(false);
    } else if (shape == Shape.TIMERS || name.equals("timers")) {
      stateOperations(true);
    } else {
      items(shape == Shape.TRANSACTION);
    }
    return new Found(new Messages(items, largestIndex, largestBytes), state);
  }

  /**
   * Counts a list of messages.
   *
   * @param areOperations whether an element may also be an acknowledgement, or hold a list itself
   */
  private void items(boolean areOperations) {
    scan.open();
    while (scan.nextElement()) {
      if (scan.kind() == Kind.OBJECT) {
        item(areOperations);
      } else {
        scan.skip();
        note(0);
      }
    }
  }

  private void item(boolean isOperation) {
    long payload = -1;
    long data = -1;
    boolean isAck = false;
    int nested = -1;
    String queue = null;

    scan.open();
    for (var name = scan.nextField(ITEM_FIELDS); name != null; name = scan.nextField(ITEM_FIELDS)) {
      switch (name) {
        case "queue" -> queue = queueOfCycle();

        case "payload" -> payload = measure();
        case "data" -> data = measure();
        case "type" -> {
          var type = text("push");
          isAck = type == null ? isAck : isOperation && type.equals("ack");
        }
        case "items" -> {
          nested = isOperation && scan.kind() == Kind.ARRAY ? scan.mark() : nested;
          scan.skip();
        }
        default -> scan.skip();
      }
    }
    boolean isBlank = payload < 0 && data < 0 && (queue == null || queue.isEmpty());
    if (isAck || (isBlank && shape == Shape.CYCLE)) {
      return;
    }
    if (nested >= 0) {
      // The type decides what the list means, and may come after it.
      int end = scan.mark();
      scan.back(nested);
      items(false);
      scan.back(end);
      return;
    }
    if (payload < 0 && (shape == Shape.TRANSACTION || shape == Shape.CYCLE)) {
      payload = data < 0 ? EMPTY_PAYLOAD_BYTES : data;
    }
    note(Math.max(0, payload));
  }

  private void stateOperations(boolean timers) {
    scan.open();
    while (scan.nextElement()) {
      state = state.plus(new State(!timers, timers, stateOperation(timers)));
    }
  }

  /** True when the operation may grow the tenant's data. */
  private boolean stateOperation(boolean timers) {
    if (scan.kind() != Kind.OBJECT) {
      scan.skip();
      return true;
    }
    String op = null;
    long bytes = 0;

    scan.open();
    for (var name = scan.nextField(STATE_FIELDS);
        name != null;
        name = scan.nextField(STATE_FIELDS)) {
      switch (name) {
        case "op" -> op = text(null);
        case "payload" -> bytes = decodedBytes(text(null));

        default -> scan.skip();
      }
    }
    boolean grows = op == null || !(timers ? TIMERS_NOT_GROWING : KV_NOT_GROWING).contains(op);
    if (timers && grows) {
      note(bytes);
    }
    return grows;
  }

  /** The decoded size of a base64 text, with or without padding; 0 for null. */
  private static long decodedBytes(String base64) {
    if (base64 == null) {
      return 0;
    }
    int padding = base64.endsWith("==") ? 2 : base64.endsWith("=") ? 1 : 0;
    return (base64.length() - padding) * 3L / 4;
  }

  /** The length of the next value as it stands in the body, quotes and inner blanks included. */
  private long measure() {
    long start = scan.mark();
    scan.skip();
    return scan.mark() - start;
  }

  /** The next value as a name; null outside a cycle, where no count depends on it. */
  private String queueOfCycle() {
    if (shape == Shape.CYCLE) {
      return text(null);
    }
    scan.skip();
    return null;
  }

  private String text(String guess) {
    if (scan.kind() == Kind.STRING) {
      return scan.text(guess);
    }
    scan.skip();
    return null;
  }

  private void note(long bytes) {
    if (bytes > largestBytes) {
      largestBytes = bytes;
      largestIndex = (int) items;
    }
    items++;
  }

  /** Rejects a body in UTF-16 or UTF-32 with an error that names the encoding. */
  private static void refuseWideEncodings(byte[] body) {
    for (int i = 0; i < Math.min(body.length, 4); i++) {
      if (body[i] == 0 || body[i] == (byte) 0xfe || body[i] == (byte) 0xff) {
        throw new HttpProblem(400, "bad body: expected JSON in UTF-8", "invalid_request");
      }
    }
  }
}
