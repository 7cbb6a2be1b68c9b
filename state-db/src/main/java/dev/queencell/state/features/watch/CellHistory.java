package dev.queencell.state.features.watch;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.process.CgroupFiles;
import dev.queencell.state.broker.CellBroker;
import dev.queencell.state.control.TransactionRunner;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Keeps recent samples of this installation's metrics in memory, for the console's charts. A
 * periodic sample reads a few kernel files and the counters of broker and proxy, so the cost does
 * not depend on the number of viewers. An unavailable value is null.
 *
 * <p>One thread samples; any thread reads.
 */
public final class CellHistory {
  /**
   * Where the cell's metrics are sampled from, and how often.
   *
   * @param cell the slug of the cell on this machine; null disables sampling
   * @param cgroup the cell's control group, or null
   * @param proxyAdminPort the loopback port of the proxy's metrics, or 0
   */
  public record Sources(String cell, String cgroup, int proxyAdminPort, long intervalMs) {}

  /** An hour at the usual interval. */
  private static final int SAMPLES_MAX = 360;

  /** The backlog is the one number that costs a walk over the broker's queues. */
  private static final int SAMPLES_PER_BACKLOG = 6;

  private static final Path CGROUP_MOUNT = Path.of("/sys/fs/cgroup");
  private static final int PROXY_TIMEOUT_MS = 2_000;
  private static final int PROXY_BYTES_MAX = 1024 * 1024;

  /** Pushes only: the time of a pop is mostly its wait for a message. */
  private static final Pattern PUSH_TIME =
      Pattern.compile(
          "queencell_proxy_requests_seconds_(count|sum|max)\\{class=\"produce\",status=\"2xx\"} (\\S+)");

  private final Sources sources;
  private final CellBroker broker;
  private final Deque<ObjectNode> samples = new ArrayDeque<>();
  private Reading before = new Reading();
  private long rounds;
  private String owner;

  public CellHistory(Sources sources, TransactionRunner transactions) {
    this.sources = sources;
    broker = new CellBroker(transactions);
  }

  /** The samples that are newer than an instant, oldest first. */
  public synchronized ObjectNode after(long epochMs) {
    var response =
        Json.object().put("cell", sources.cell()).put("interval_ms", sources.intervalMs());
    response
        .putArray("samples")
        .addAll(samples.stream().filter(one -> one.get("at_ms").asLong() > epochMs).toList());
    return response;
  }

  public void sample() {
    var now = new Reading();
    var ownerBefore = owner;
    owner = readBroker(now);
    if (owner != null && !owner.equals(ownerBefore)) {
      // The counters of two different brokers can't be subtracted.
      before.put("brokerUptime", Double.NaN);
      rounds = 0;
    }
    now.put("seconds", System.nanoTime() / 1e9);
    if (sources.cgroup() != null) {
      readCgroup(CGROUP_MOUNT, sources.cgroup(), now);
    }
    if (sources.proxyAdminPort() > 0) {
      readProxy(now);
    }
    if (owner != null) {
      now.put(
          "backlog",
          rounds++ % SAMPLES_PER_BACKLOG == 0
              ? number(fetch("/api/v1/resources/overview?history=false"), "/messages/pending")
              : before.get("backlog"));
    }
    keep(between(before, now).put("at_ms", System.currentTimeMillis()).put("owner", owner));
    before = now;
  }

  /** The numbers of the time between two readings. */
  static ObjectNode between(Reading before, Reading now) {
    var sample = Json.object();
    double seconds = now.since(before, "seconds");
    put(sample, "cpus", now.since(before, "cpuSeconds") / seconds);
    put(sample, "cap_cpus", now.get("capCpus"));
    put(
        sample,
        "throttled_share",
        now.since(before, "throttledPeriods") / now.since(before, "periods"));
    put(sample, "memory_bytes", now.get("memoryBytes"));
    put(sample, "cap_memory_bytes", now.get("capMemoryBytes"));
    put(sample, "broker_memory_bytes", now.get("brokerMemoryBytes"));
    put(sample, "backlog", now.get("backlog"));

    // The counters of a new broker may already have passed those of the old one.
    var earlier = now.since(before, "brokerUptime") >= 0 ? before : new Reading();
    double commits = now.since(earlier, "commits");
    put(sample, "broker_cpus", now.since(earlier, "brokerCpuSeconds") / seconds);
    put(sample, "pushed_per_sec", now.since(earlier, "pushMessages") / seconds);
    put(sample, "delivered_per_sec", now.since(earlier, "popMessages") / seconds);
    put(sample, "commits_per_sec", commits / seconds);
    put(sample, "requests_per_commit", now.since(earlier, "requests") / commits);
    put(sample, "commit_ms", now.since(earlier, "commitNanos") / 1e6 / commits);

    double pushes = now.since(before, "push.count");
    put(sample, "push_mean_ms", now.since(before, "push.sum") * 1e3 / pushes);
    put(sample, "push_max_ms", pushes > 0 ? now.get("push.max") * 1e3 : Double.NaN);
    return sample;
  }

  private static void put(ObjectNode sample, String name, double value) {
    sample.put(name, Double.isFinite(value) ? Double.valueOf(Math.rint(value * 1e3) / 1e3) : null);
  }

  private synchronized void keep(ObjectNode sample) {
    if (samples.size() == SAMPLES_MAX) {
      samples.removeFirst();
    }
    samples.addLast(sample);
  }

  /** Adds the use and the caps of a control group, v1 or v2. A cap that is not set is NaN. */
  static void readCgroup(Path mount, String name, Reading now) {
    var files =
        new CgroupFiles(mount, name, Files.exists(mount.resolve(name, "cgroup.controllers")));
    now.put("periods", files.cpuStat("nr_periods"));
    now.put("throttledPeriods", files.cpuStat("nr_throttled"));
    now.put("cpuSeconds", files.usedCpuMicros() / 1e6);
    now.put("capCpus", files.capCpus());
    now.put("memoryBytes", files.memoryBytes());
    now.put("capMemoryBytes", files.capMemoryBytes());
  }

  /** Adds the owner's counters; returns its address, or null when no owner responds. */
  private String readBroker(Reading now) {
    Optional<CellBroker.Owner> found;
    try {
      found = broker.owner(sources.cell());
    } catch (HttpProblem e) {
      // The cell is not registered yet, or the tenant state's database is unreachable.
      return null;
    }
    var page = found.map(CellBroker.Owner::metrics).orElseGet(Json::object);
    for (var name : List.of("pushMessages", "popMessages", "commits", "commitNanos")) {
      now.put(name, number(page, "/engine/" + name));
    }
    now.put("requests", number(page, "/requests/total"));
    now.put("brokerUptime", number(page, "/uptime"));
    now.put("brokerMemoryBytes", number(page, "/memory/rss"));
    now.put("brokerCpuSeconds", (number(page, "/cpu/user") + number(page, "/cpu/system")) / 1e6);
    return found.map(CellBroker.Owner::url).orElse(null);
  }

  private ObjectNode fetch(String path) {
    try {
      return Json.readObjectOrEmpty(broker.get(sources.cell(), path).body());
    } catch (HttpProblem e) {
      return Json.object();
    }
  }

  private static double number(JsonNode page, String pointer) {
    var value = page.at(pointer);
    return value.isNumber() ? value.asDouble() : Double.NaN;
  }

  private void readProxy(Reading now) {
    try {
      var connection =
          URI.create(
                  "http://127.0.0.1:%d/metrics/prometheus?tenants=none"
                      .formatted(sources.proxyAdminPort()))
              .toURL()
              .openConnection();
      connection.setConnectTimeout(PROXY_TIMEOUT_MS);
      connection.setReadTimeout(PROXY_TIMEOUT_MS);
      try (var in = connection.getInputStream()) {
        var page = new String(in.readNBytes(PROXY_BYTES_MAX), StandardCharsets.UTF_8);
        // The series appears with the first push.
        now.put("push.count", 0);
        now.put("push.sum", 0);
        PUSH_TIME
            .matcher(page)
            .results()
            .forEach(line -> now.put("push." + line.group(1), Reading.number(line.group(2))));
      }
    } catch (IOException e) {
      // The latency of an unreachable proxy stays unknown.
    }
  }
}
