package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The choices that make up a {@link ComparedHistory}, drawn from a seed or replayed from a script.
 * A script has a line for each step, such as {@code step=push queue=app.a partition=p,q}. It names
 * the chosen values, so a new option, kind of step or weight leaves its history as it is.
 */
sealed interface Choices {
  /** Ends the set-up or a step, and returns whether another step follows. */
  boolean nextStep();

  /** A number from 0 to below the bound. */
  int below(String name, int bound);

  boolean oneIn(String name, int times);

  boolean either(String name);

  /** The values are told apart by their {@code toString}. */
  <T> T pick(String name, List<T> values);

  private static String label(Object value) {
    return value.toString().replace(", ", ";");
  }

  /** Draws a history's choices at random, and records them as a script. */
  final class Drawn implements Choices {
    private static final int STEPS = 80;

    private final SplittableRandom random;
    private final List<Map<String, List<String>>> lines = new ArrayList<>();

    Drawn(long seed) {
      random = new SplittableRandom(seed);
      lines.add(new LinkedHashMap<>());
    }

    @Override
    public boolean nextStep() {
      lines.add(new LinkedHashMap<>());
      return lines.size() <= 1 + STEPS;
    }

    @Override
    public int below(String name, int bound) {
      return note(name, random.nextInt(bound));
    }

    @Override
    public boolean oneIn(String name, int times) {
      return note(name, random.nextInt(times) == 0);
    }

    @Override
    public boolean either(String name) {
      return note(name, random.nextBoolean());
    }

    @Override
    public <T> T pick(String name, List<T> values) {
      return note(name, values.get(random.nextInt(values.size())));
    }

    private <T> T note(String name, T value) {
      lines.getLast().computeIfAbsent(name, _ -> new ArrayList<>()).add(label(value));
      return value;
    }

    List<String> script() {
      return lines.stream().filter(line -> !line.isEmpty()).map(Drawn::text).toList();
    }

    private static String text(Map<String, List<String>> line) {
      return line.entrySet().stream()
          .filter(choice -> !choice.getValue().stream().allMatch("false"::equals))
          .map(choice -> choice.getKey() + "=" + String.join(",", choice.getValue()))
          .collect(Collectors.joining(" "));
    }
  }

  /**
   * Replays a script. A choice that it lacks is 0, false or the first value. The replay fails if a
   * step leaves a choice unused, or does not offer its value.
   */
  final class Replayed implements Choices {
    private final Iterator<String> lines;
    private final Map<String, Deque<String>> unused = new LinkedHashMap<>();
    private String line;

    Replayed(List<String> script) {
      lines = script.iterator();
      nextStep();
    }

    @Override
    public boolean nextStep() {
      unused.values().removeIf(Deque::isEmpty);
      assertEquals(Map.of(), unused, () -> "unused choices of: " + line);
      if (!lines.hasNext()) {
        return false;
      }
      line = lines.next();
      for (var choice : line.split(" ", -1)) {
        var parts = choice.split("=", 2);
        unused.put(parts[0], new ArrayDeque<>(List.of(parts[1].split(",", -1))));
      }
      return unused.containsKey("step");
    }

    @Override
    public int below(String name, int bound) {
      return pick(name, IntStream.range(0, bound).boxed().toList());
    }

    @Override
    public boolean oneIn(String name, int times) {
      return either(name);
    }

    @Override
    public boolean either(String name) {
      return pick(name, List.of(false, true));
    }

    @Override
    public <T> T pick(String name, List<T> values) {
      var wanted = unused.containsKey(name) ? unused.get(name).poll() : null;
      return values.stream()
          .filter(value -> wanted == null || label(value).equals(wanted))
          .findFirst()
          .orElseThrow(
              () -> new AssertionError("%s can't be %s in: %s".formatted(name, wanted, line)));
    }
  }
}
