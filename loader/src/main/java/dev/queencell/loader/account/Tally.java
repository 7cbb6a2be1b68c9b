package dev.queencell.loader.account;

import dev.queencell.platform.Json;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/** A thread-safe counter for each constant of an enum. */
@SuppressWarnings("EnumOrdinal") // counted for every message, so an array instead of a map
public final class Tally<K extends Enum<K>> {
  private static final Pattern WORD_START = Pattern.compile("_(.)");

  private final K[] keys;
  private final LongAdder[] counts;

  public Tally(Class<K> type) {
    keys = type.getEnumConstants();
    counts = Stream.generate(LongAdder::new).limit(keys.length).toArray(LongAdder[]::new);
  }

  public void add(K key, long count) {
    counts[key.ordinal()].add(count);
  }

  public long get(K key) {
    return counts[key.ordinal()].sum();
  }

  Tally<K> copy() {
    var copy = new Tally<>(keys[0].getDeclaringClass());
    Arrays.stream(keys).forEach(key -> copy.add(key, get(key)));
    return copy;
  }

  /** The counts as a run's record has them. */
  public ObjectNode json() {
    var json = Json.object();
    Arrays.stream(keys).forEach(key -> json.put(jsonName(key), get(key)));
    return json;
  }

  /** {@code PUSH_FAILED} is {@code pushFailed}. */
  public static String jsonName(Enum<?> key) {
    var words = WORD_START.matcher(key.name().toLowerCase(Locale.ROOT));
    return words.replaceAll(start -> start.group(1).toUpperCase(Locale.ROOT));
  }
}
