package dev.queencell.state.features.watch;

import dev.queencell.platform.BlockingClient;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.process.ProcFs;
import dev.queencell.platform.process.ProcessStat;
import dev.queencell.state.control.Cells;
import dev.queencell.state.control.TransactionRunner;
import java.io.File;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.node.ObjectNode;

/**
 * Builds the table of {@code vm-cell.sh status} for the console: each process of the installation
 * on this machine, its health, and the free disk space. The processes are queried only on an
 * operator's request, and at most once in {@link #FRESH}. An unavailable value is null.
 * Thread-safe.
 */
public final class CellProcesses {
  private static final Duration FRESH = Duration.ofSeconds(3);

  /** A frozen process accepts connections and never responds. */
  private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(2);

  private static final int HEALTH_BYTES_MAX = 64 * 1024;

  /**
   * The result of a process's health check.
   *
   * @param healthy null when the check could not be made
   */
  private record Health(Boolean healthy, String detail) {
    static final Health HEALTHY = new Health(true, null);
    static final Health UNKNOWN = new Health(null, null);
  }

  private record CpuTime(long pid, Instant at, long nanos) {}

  private final CellHistory.Sources sources;
  private final Path home;
  private final TransactionRunner transactions;
  private final InstantSource clock;
  private final Map<String, CpuTime> cpuTimes = new HashMap<>();
  private ObjectNode table;
  private Instant readAt = Instant.MIN;

  /**
   * @param home of the cell, or null
   */
  public CellProcesses(
      CellHistory.Sources sources, Path home, TransactionRunner transactions, InstantSource clock) {
    this.sources = sources;
    this.home = home;
    this.transactions = transactions;
    this.clock = clock;
  }

  /** The table, with its age. */
  public synchronized ObjectNode table() throws InterruptedException {
    if (readAt.plus(FRESH).isBefore(clock.instant())) {
      table = read();
      readAt = clock.instant();
    }
    return table.deepCopy().put("age_ms", Duration.between(readAt, clock.instant()).toMillis());
  }

  private ObjectNode read() throws InterruptedException {
    var response = Json.object().put("cell", sources.cell());
    var rows = response.putArray("processes");
    var units = new Units(home, sources.cgroup());
    var healthByName = health();
    var processes = ProcFs.read(ProcessStat.PROC);
    for (var process : healthByName.entrySet()) {
      var run = units.read(process.getKey());
      var handle = run.filter(one -> one.pid() > 0).flatMap(one -> ProcessHandle.of(one.pid()));
      var health =
          run.isPresent() && handle.isEmpty()
              ? new Health(false, "not running")
              : process.getValue();
      var row = rows.addObject().put("name", process.getKey());
      row.put("well", health.healthy).put("detail", health.detail);
      row.put("restarts", run.map(Units.Run::restarts).orElse(null));
      handle.ifPresent(one -> measure(process.getKey(), one, processes, row));
    }
    var disk = Optional.ofNullable(home).map(Path::toFile).filter(File::exists);
    return response
        .put("disk_free_bytes", disk.map(File::getUsableSpace).orElse(null))
        .put("disk_bytes", disk.map(File::getTotalSpace).orElse(null));
  }

  /** In the order in which the processes start. The broker reports the health of its database. */
  private Map<String, Health> health() {
    var health = new LinkedHashMap<String, Health>();
    health.put("pg", Health.UNKNOWN);
    health.put("statepg", Health.HEALTHY);
    health.put("state", Health.HEALTHY);
    health.put("broker", Health.UNKNOWN);
    health.put("proxy", Health.UNKNOWN);
    try (var http = new BlockingClient(HEALTH_TIMEOUT)) {
      if (sources.proxyAdminPort() > 0) {
        health.put(
            "proxy",
            of(fetch(http, "http://127.0.0.1:%d/healthz".formatted(sources.proxyAdminPort()))));
      }
      if (sources.cell() != null) {
        var broker =
            fetch(
                http,
                transactions.read(tx -> Cells.toCall(tx, sources.cell())).baseUrl() + "/health");
        health.put("broker", of(broker));
        broker
            .map(
                response -> Json.readObjectOrEmpty(response.body()).path("database").asString(null))
            .ifPresent(word -> health.put("pg", new Health(word.equals("connected"), word)));
        if (Boolean.FALSE.equals(health.get("pg").healthy)) {
          health.put("broker", new Health(true, "waiting for PostgreSQL"));
        }
      }
    } catch (HttpProblem e) {
      if (e.status() >= 500) {
        health.put("statepg", new Health(false, e.getMessage()));
      }
    }
    return health;
  }

  private static Optional<HttpResponse<byte[]>> fetch(BlockingClient http, String url) {
    try {
      return Optional.of(
          http.fetch(BlockingClient.request(url, HEALTH_TIMEOUT, null), HEALTH_BYTES_MAX));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static Health of(Optional<HttpResponse<byte[]>> response) {
    if (response.isEmpty()) {
      return new Health(false, "no answer");
    }
    int status = response.get().statusCode();
    var role = Json.readObjectOrEmpty(response.get().body()).path("role").asString(null);
    return status == 200 ? new Health(true, role) : new Health(false, "answers " + status);
  }

  /** Adds the use of a process and its children: PostgreSQL has a process for each session. */
  private void measure(String name, ProcessHandle process, ProcFs processes, ObjectNode row) {
    var tree = processes.tree(process.pid());
    long nanos = TimeUnit.MICROSECONDS.toNanos(processes.cpuMicros(tree));
    var now = new CpuTime(process.pid(), clock.instant(), nanos);
    var before = cpuTimes.put(name, now);
    if (before != null && before.pid == now.pid && now.at.isAfter(before.at)) {
      row.put(
          "cpus",
          (double) Math.max(0, now.nanos - before.nanos)
              / Duration.between(before.at, now.at).toNanos());
    }
    long memoryBytes = processes.proportionalBytes(tree);
    row.put("pid", process.pid())
        .put("started_at", process.info().startInstant().map(Instant::toString).orElse(null))
        .put("memory_bytes", memoryBytes == 0 ? null : Long.valueOf(memoryBytes));
  }
}
