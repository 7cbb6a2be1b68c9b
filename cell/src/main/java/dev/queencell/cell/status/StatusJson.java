package dev.queencell.cell.status;

import dev.queencell.cell.output.Program;
import dev.queencell.cell.status.CellStatus.UnitStatus;
import dev.queencell.platform.Json;
import dev.queencell.platform.sql.DatabaseAges;
import java.util.Locale;
import java.util.OptionalLong;
import tools.jackson.databind.node.ObjectNode;

/**
 * Formats a queue installation's status as JSON. Keys carry their units; a cap that is not in force
 * and a number that the kernel does not report are null.
 */
final class StatusJson {
  private StatusJson() {}

  static ObjectNode of(CellStatus status) {
    var home = status.home();
    var json = Json.object();
    json.put("home", home.get("HOME"));
    json.put("version", Program.version());
    json.put("up", status.isUp());
    json.put("rehearsal", home.isRehearsal());
    json.put("healthy", status.exitCode() == CellStatus.EXIT_HEALTHY);
    json.set("caps", caps(status.caps()));
    var processes = json.putArray("processes");
    status.processes().forEach(one -> processes.add(process(one)));
    json.putObject("proxy")
        .put("mode", status.isEnforcing() ? "enforce" : "shadow")
        .put("replicas", status.proxies().count())
        .put("replicasAgree", status.proxies().agree());
    json.put("brokerOpen", status.isBrokerOpen());
    json.put("targets", status.targets().mode());
    json.put("targetsWaiting", status.targets().waiting());
    var operator = home.get("OPERATOR");
    json.putObject("console")
        .put("url", status.consoleUrl())
        .put("email", operator.isEmpty() ? null : operator)
        .put("passwordFile", operator.isEmpty() ? null : home.get("OPERATOR_PASSWORD_FILE"));
    var postgres = json.putObject("postgres");
    postgres.set(
        "pg", postgres(status.pg(), status.ages("broker")).put("mode", home.get("PG_MODE")));
    postgres.set("statepg", postgres(status.statePg(), status.ages("state")));
    json.set("clock", Json.mapper().valueToTree(status.clocks().orElse(null)));
    var ports = json.putObject("ports");
    status.processes().forEach(one -> ports.put(one.name(), one.port()));
    ports.put("proxyAdmin", home.port("proxy_admin"));
    json.set("disk", Json.mapper().valueToTree(status.disk()));
    json.putObject("backup").put("ageSeconds", status.backupAgeSeconds());
    json.set("archive", Json.mapper().valueToTree(status.archive()));
    return json;
  }

  private static ObjectNode caps(CellStatus.Caps caps) {
    var inForce = caps.group().tightest();
    var usage = caps.group().usage();
    var json = Json.object();
    json.put("by", caps.how());
    json.put("why", caps.why());
    json.put("capped", caps.isCapped());
    json.put("cpus", inForce.cpus() == 0 ? null : inForce.cpus());
    json.put("memoryBytes", inForce.memoryBytes() == 0 ? null : inForce.memoryBytes());
    json.put("askedCpus", caps.askedCpus());
    json.put("askedMemoryGib", caps.askedMemoryGib());
    put(json, "cpuMicros", usage.cpuMicros());
    put(json, "periods", usage.periods());
    put(json, "throttledPeriods", usage.throttledPeriods());
    put(json, "throttledMicros", usage.throttledMicros());
    put(json, "memoryUsedBytes", usage.memoryBytes());
    put(json, "memoryPeakBytes", usage.memoryPeakBytes());
    return json;
  }

  private static void put(ObjectNode json, String name, OptionalLong value) {
    json.put(name, value.isPresent() ? value.getAsLong() : null);
  }

  private static ObjectNode process(UnitStatus one) {
    var json = Json.object();
    json.put("name", one.name());
    json.put("unit", "queencell-" + one.name());
    json.put("pid", one.run().pid() > 0 ? one.run().pid() : null);
    json.put("port", one.port());
    json.put("state", one.run().state().name().toLowerCase(Locale.ROOT));
    json.put("healthy", one.health().isHealthy());
    json.put("detail", one.health().detail());
    json.put("warming", one.health().isWarming());
    json.put("restarts", one.run().restarts());
    json.put("waitMs", one.run().waitMs());
    json.put("lastExit", one.run().lastExit());
    json.put("uptimeMs", one.uptimeMs());
    json.put("cgroup", one.cgroup());
    json.put("cpuMicros", one.cpuMicros());
    json.put("cpuPercent", Math.round(one.cpuPercent() * 10) / 10.0);
    json.put("memoryBytes", one.memoryBytes());
    json.put("residentBytes", one.residentBytes());
    return json;
  }

  private static ObjectNode postgres(PostgresView view, DatabaseAges ages) {
    var json = Json.object();
    json.put("healthy", view.health().isHealthy());
    json.put("detail", view.health().detail());
    json.put("version", view.version());
    put(json, "databaseBytes", view.databaseBytes());
    json.set("ages", Json.mapper().valueToTree(ages));
    var settings = json.putObject("settings");
    view.settings().forEach(settings::put);
    return json;
  }
}
