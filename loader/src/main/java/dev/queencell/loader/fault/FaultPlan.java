package dev.queencell.loader.fault;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Collectors;

/** How many faults of each kind to inject into a load run, to test the verifier. */
public record FaultPlan(Map<Fault, Integer> counts) {
  public static final FaultPlan NONE = new FaultPlan(Map.of());

  private static final int COUNT_MAX = 1_000_000;

  /** Reads a plan; throws {@link IllegalArgumentException} for invalid text. */
  public static FaultPlan parse(String text) {
    if (text.equals("none")) {
      return NONE;
    }
    var counts = new EnumMap<Fault, Integer>(Fault.class);
    for (var part : text.split(",", -1)) {
      var fault =
          Arrays.stream(Fault.values()).filter(f -> part.startsWith(f.word() + "=")).findAny();
      int count = Integer.parseInt(part.substring(part.indexOf('=') + 1));
      if (fault.isEmpty() || count < 0 || count > COUNT_MAX) {
        throw new IllegalArgumentException("expected FAULT=COUNT: " + part);
      }
      counts.put(fault.get(), count);
    }
    return new FaultPlan(counts);
  }

  public int count(Fault fault) {
    return counts.getOrDefault(fault, 0);
  }

  public boolean isEmpty() {
    return counts.values().stream().allMatch(n -> n == 0);
  }

  @Override
  public String toString() {
    return counts.isEmpty()
        ? "none"
        : counts.entrySet().stream()
            .map(e -> e.getKey().word() + "=" + e.getValue())
            .collect(Collectors.joining(","));
  }
}
