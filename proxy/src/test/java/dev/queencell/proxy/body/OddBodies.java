package dev.queencell.proxy.body;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.api.json.JsonGrammar;
import dev.queencell.proxy.body.PushScan.Shape;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes request bodies on which two JSON readers tend to disagree: with repeated, escaped and
 * missing keys, half characters, values of the wrong type, deep nesting and damaged bytes.
 */
final class OddBodies {
  private final Random random;

  private record Field(String name, Supplier<String> value) {}

  OddBodies(long seed) {
    this.random = new Random(seed);
  }

  byte[] next(Shape shape) {
    var text = (oneIn(10) ? "\uFEFF" : "") + space() + body(shape) + space();
    var bytes = (oneIn(20) ? text + oneOf("x", "{}", "]") : text).getBytes(UTF_8);
    if (oneIn(10)) {
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
    }
    return bytes;
  }

  private String body(Shape shape) {
    return switch (shape) {
      case PUSH -> object(list("items", this::message));
      case TRANSACTION ->
          object(
              list("operations", this::operation),
              list("timers", this::timer),
              list("kv", this::onKey));
      case CYCLE -> object(list("push_items", () -> oneIn(8) ? object() : message()));
      case EPHEMERAL -> object(new Field("queue", this::name), list("messages", this::message));
      case TIMERS -> oneIn(3) ? array(this::timer) : object(list("operations", this::timer));
      case KV -> oneIn(3) ? array(this::onKey) : object(list("operations", this::onKey));
    };
  }

  private String message(Field... more) {
    var fields = new ArrayList<>(List.of(more));
    fields.add(new Field("queue", this::name));
    fields.add(new Field("partition", () -> oneIn(4) ? oneOf("null", "\"\"") : name()));
    fields.add(new Field("payload", this::value));
    fields.add(new Field("data", this::value));
    return object(fields.toArray(Field[]::new));
  }

  private String operation() {
    var type = new Field("type", () -> string(oneOf("push", "push", "ack")));
    return oneIn(3) ? message(type, list("items", this::message)) : message(type);
  }

  private String timer() {
    return object(
        new Field("op", () -> string(oneOf("schedule", "reschedule", "cancel"))),
        new Field("queue", this::name),
        new Field("partition", this::name),
        new Field("timerKey", this::name),
        new Field("txn", this::name),
        new Field("delayMs", () -> "5"),
        new Field("payload", () -> string(oneOf("", "MQ==", "MQ", "MTI=", "MTIz", "MTIzNA=="))));
  }

  private String onKey() {
    var op = new Field("op", () -> string(oneOf("put", "putIfAbsent", "incr", "get", "delete")));
    var namespace = new Field("ns", () -> string("n"));
    var key = new Field("key", () -> string("k" + random.nextInt(100)));
    var value = new Field("value", this::value);
    var ttl = new Field("ttlSeconds", () -> "5");
    return oneIn(3)
        ? object(op, namespace, key, value, ttl, new Field("delta", () -> "1"))
        : object(op, namespace, key, value, ttl);
  }

  private Field list(String name, Supplier<String> element) {
    return new Field(name, () -> array(element));
  }

  private String array(Supplier<String> element) {
    return Stream.generate(element)
        .limit(random.nextInt(4))
        .collect(Collectors.joining("," + space(), "[" + space(), "]"));
  }

  private String object(Field... fields) {
    var members = new ArrayList<String>();
    for (var field : fields) {
      for (int times = oneIn(25) ? 0 : oneIn(5) ? 2 : 1; times > 0; times--) {
        var value = oneIn(40) ? value() : field.value().get();
        members.add(string(field.name()) + space() + ":" + space() + value);
      }
    }
    if (oneIn(4)) {
      members.add(oneOf("\"\"", "\"cut \\ud83d\"", "\"Items\"", "\"é\"") + ":" + value());
    }
    Collections.shuffle(members, random);
    return "{" + space() + String.join(space() + ",", members) + "}";
  }

  private String value() {
    if (oneIn(200)) {
      int depth = JsonGrammar.NESTING_MAX + 1 - random.nextInt(7);
      return "[".repeat(depth) + "]".repeat(depth);
    }
    return switch (random.nextInt(6)) {
      case 0 -> array(this::value);
      case 1 -> "{\"\\udc00\": " + value() + ",\"items\":[{}]}";
      case 2 -> oneOf("null", "true", "-0", "1e999", "9".repeat(1_001));
      case 3 -> oneOf("\"\\ud83d\"", "\"\\\"\\\\\"", "\"😀\"");
      default -> string("x".repeat(random.nextInt(30)));
    };
  }

  private String name() {
    return string(oneOf("a", "b", "ä", "Default"));
  }

  /** A string literal, now and then with escapes for all its characters. */
  private String string(String text) {
    return oneIn(6)
        ? text.chars().mapToObj("\\u%04x"::formatted).collect(Collectors.joining("", "\"", "\""))
        : '"' + text + '"';
  }

  private String space() {
    return oneIn(5) ? oneOf(" ", "\r\n\t") : "";
  }

  private String oneOf(String... texts) {
    return texts[random.nextInt(texts.length)];
  }

  private boolean oneIn(int cases) {
    return random.nextInt(cases) == 0;
  }
}
