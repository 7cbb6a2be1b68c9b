package dev.queencell.measure.figure;

import dev.queencell.measure.figure.Series.Dot;
import dev.queencell.measure.figure.Series.Mark;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * The charts of multi-tenant benchmarks: how many tenants fit in a queue installation, and the
 * latency of quiet tenants beside a noisy neighbour.
 */
final class TenantFigures {
  private TenantFigures() {}

  /** Latency and CPU over the number of tenants, from {@code capacity.json}. */
  static Figure capacity(JsonNode document, int number) {
    var latency = Figure.Pane.ofLatency("latency p99", 3);
    var cpu = new Figure.Pane("CPU of the cell", Unit.CPUS, 2);
    var steps = document.path("steps").valueStream().toList();
    for (var target : List.of("proxy", "broker")) {
      var own =
          steps.stream().filter(step -> step.path("target").asString("").equals(target)).toList();
      latency.add(Mark.DOTS, target, target, dots(own, "p99Ms"));
      latency.add(
          Mark.LINE,
          target + ", worst tenants",
          target.equals("proxy") ? "p50" : "shed",
          dots(own, "worstTenantsP99Ms"));
      cpu.add(Mark.DOTS, target, target, dots(own, "cellCores"));
    }
    var failed = steps.stream().filter(step -> !step.path("passes").asBoolean(false)).toList();
    latency.add(Mark.SCATTER, "did not pass", "failed", dots(failed, "p99Ms"));
    latency.limit("limit", number(document.path("plan"), "p99LimitMs"));
    return Figure.of(
        "capacity-" + number, "By tenants", "", Figure.Axis.TENANTS, List.of(latency, cpu));
  }

  /** The worst quiet tenant's p99 beside each kind, from {@code neighbours.json}. */
  static Figure neighbours(JsonNode document, int number) {
    var names = new ArrayList<String>();
    var passed = new ArrayList<Dot>();
    var hurt = new ArrayList<Dot>();
    for (var kind : document.path("kinds")) {
      boolean passes = kind.path("passes").asBoolean(false);
      passed.add(new Dot(names.size(), passes ? number(kind, "worstP99Ms") : Double.NaN));
      hurt.add(new Dot(names.size(), passes ? Double.NaN : number(kind, "worstP99Ms")));
      names.add(kind.path("name").asString(""));
    }
    var latency = Figure.Pane.ofLatency("p99 of the worst quiet tenant", 3);
    latency.add(Mark.BAR, "not hurt", "delivered", passed);
    latency.add(Mark.BAR, "hurt", "failed", hurt);
    latency.limit("limit", number(document, "p99LimitMs"));
    return Figure.byName("neighbours-" + number, "Beside each neighbour", names, List.of(latency));
  }

  private static List<Dot> dots(List<JsonNode> steps, String key) {
    return steps.stream().map(step -> new Dot(number(step, "tenants"), number(step, key))).toList();
  }

  private static double number(JsonNode node, String key) {
    return node.path(key).doubleValue(Double.NaN);
  }
}
