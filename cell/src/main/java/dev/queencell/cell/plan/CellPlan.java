package dev.queencell.cell.plan;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The division of a queue installation's CPU and memory budget among its five processes: three JVMs
 * and two PostgreSQL servers. The remaining memory is left to the page cache. The same budget
 * always gives the same plan.
 *
 * @param messages the PostgreSQL server that stores the messages
 * @param tenantState the PostgreSQL server that stores the tenants
 * @param jvms broker, proxy and tenant-state service, in this order
 */
public record CellPlan(
    Budget budget, PostgresPlan messages, PostgresPlan tenantState, List<JvmPlan> jvms) {

  /** glibc gives every thread an arena of its own otherwise, which a cap is charged for. */
  private static final String MALLOC_ARENAS = "2";

  public static CellPlan of(Budget budget) {
    var jvms = List.of(JvmPlan.broker(budget), JvmPlan.proxy(budget), JvmPlan.state(budget));
    var tenantState = PostgresPlan.tenantState(budget);
    long others = jvms.stream().mapToLong(JvmPlan::ceilingBytes).sum() + tenantState.ceilingBytes();
    // Nothing in the messages' ceiling depends on the page cache, so one pass settles it.
    long messagesCeiling = PostgresPlan.messages(budget, 0).ceilingBytes();
    long pageCache = Math.max(0, budget.memoryBytes() - others - messagesCeiling);
    return new CellPlan(budget, PostgresPlan.messages(budget, pageCache), tenantState, jvms);
  }

  /** Writes what the services are started with: {@code NAME.jvm} and {@code NAME.plan.env}. */
  public void writeServices(Path folder) {
    try {
      for (var jvm : jvms) {
        var name = jvm.name();
        Files.writeString(folder.resolve(name + ".jvm"), PlanPrinter.jvm(jvm));
        Files.writeString(
            folder.resolve(name + ".plan.env"), new PlanPrinter(this).environment(name));
      }
    } catch (IOException e) {
      throw new IllegalStateException("can't write the plan: " + e, e);
    }
  }

  /** The settings of a server, {@code pg} or {@code statepg}; the map is the caller's to change. */
  public Map<String, String> serverSettings(String unit) {
    var server = unit.equals("pg") ? messages : tenantState;
    var values = new TreeMap<String, String>();
    server.settings().forEach(setting -> values.put(setting.name(), setting.value()));
    return values;
  }

  /** What is left to the page cache when every process holds all that it may. */
  long pageCacheBytes() {
    return budget.memoryBytes() - ceilingBytes();
  }

  /** What the five processes may hold together. */
  long ceilingBytes() {
    return messages.ceilingBytes()
        + tenantState.ceilingBytes()
        + jvms.stream().mapToLong(JvmPlan::ceilingBytes).sum();
  }

  /**
   * The JVM of a service.
   *
   * @throws IllegalArgumentException when there is none of that name
   */
  JvmPlan jvm(String name) {
    var names = jvms.stream().map(JvmPlan::name).toList();
    if (!names.contains(name)) {
      throw new IllegalArgumentException(
          "no JVM '%s'; it takes one of %s".formatted(name, String.join(", ", names)));
    }
    return jvms.get(names.indexOf(name));
  }

  /** The environment that a service gets from the plan. */
  List<Setting> environment(String name) {
    var arenas =
        new Setting(
            "MALLOC_ARENA_MAX", MALLOC_ARENAS, "one arena per thread would count against the cap");
    var _ = jvm(name); // Refuses an unknown name.
    return List.of(arenas);
  }
}
