package dev.queencell.broker.api.system;

import dev.queencell.broker.api.http.BodyBudget;
import dev.queencell.broker.api.http.HttpCounters;
import dev.queencell.broker.api.http.Meters;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineStats;
import dev.queencell.broker.engine.Metering.Commands;
import dev.queencell.broker.engine.Metering.TenantCounts;
import dev.queencell.broker.host.ProcessUse;
import dev.queencell.broker.spool.Pushes;
import dev.queencell.platform.Json;
import dev.queencell.platform.SeriesText;
import dev.queencell.platform.process.BuildIdentity;
import dev.queencell.platform.process.JvmAllocation;
import dev.queencell.platform.process.ProcessStat;
import dev.queencell.platform.sql.DatabaseAges;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.jvm.ClassLoaderMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import tools.jackson.databind.node.ObjectNode;

/**
 * Builds the broker's two metrics pages, JSON and Prometheus. Each component keeps its own
 * counters, and a page reads them on request, so that metrics cost the hot routes nothing.
 * Thread-safe.
 */
public final class MetricsPages {

  private static final double NANOS_PER_SECOND = 1e9;
  private static final String OF_CELL = "Total over all brokers of the cell";

  private final Engine engine;
  private final BuildIdentity build;
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

  public final Meters meters = new Meters(registry);
  private final QueueSeries series = new QueueSeries(meters);
  private final MultiGauge primary =
      meters.series("queencell.db.primary", "1 for the PostgreSQL host that is the primary");

  /** Writes the series of groups to a page: all of them for true, else a bounded number. */
  private final BiConsumer<Boolean, StringBuilder> groupSeries;

  /** As of the last page. */
  private volatile EngineStats stats;

  public MetricsPages(
      Engine engine,
      BuildIdentity build,
      BodyBudget bodies,
      HttpCounters http,
      Pushes pushes,
      Maintenance maintenance,
      BiConsumer<Boolean, StringBuilder> groupSeries) {
    this.engine = engine;
    this.groupSeries = groupSeries;
    this.build = build;
    new JvmMemoryMetrics().bindTo(registry);
    new JvmThreadMetrics().bindTo(registry);
    new ClassLoaderMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
    new FileDescriptorMetrics().bindTo(registry);
    primaryMeters();
    new ClockStatus(engine).measure(meters);
    queenMeters();
    clusterMeters();
    engineMeters();
    gateMeters(pushes, maintenance);
    commandMeters();
    diskMeters();
    meters.counter(
        "queencell.jvm.allocated.bytes", "Heap bytes allocated", JvmAllocation::totalBytes);
    meters.counter("queencell.http.request.body.bytes", "Request bytes read", bodies::bytesRead);
    meters.counter(
        "queencell.http.pop.answer.bytes", "Bytes of pop responses", http.popResponseBytes::sum);
    meters.counter(
        "queencell.http.pops.abandoned", "Pops whose client disconnected", http.popsAbandoned::sum);
    meters.counter(
        "queencell.http.redirects", "Requests sent to the active broker", http.redirects::sum);
    meters.counter(
        "queencell.http.unavailable",
        "Requests refused as temporarily unavailable",
        http.unavailable::sum);
    meters.gauge(
        "queencell.http.body.budget.free.bytes",
        "Free memory budget for request bodies",
        bodies.shares::freeBytes);
  }

  /**
   * The JSON page. Rates are always 0, as in Queen MQ; a client computes them from two pages.
   *
   * @param withBuild adds the build's identity, which hashes the whole jar the first time
   */
  ObjectNode json(boolean withBuild) {
    stats = engine.stats();
    var s = stats;
    var page = Json.object().put("uptime", ProcessUse.uptimeMs() / 1000);
    page.putObject("requests")
        .put("total", s.pushRequests() + s.popRequests() + s.ackRequests())
        .put("rate", 0);
    page.putObject("messages").put("total", s.pushMessages() + s.popMessages()).put("rate", 0);
    page.set("database", database());
    var heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
    page.putObject("memory")
        .put("rss", ProcessStat.own().residentBytes())
        .put("heapTotal", heap.getCommitted())
        .put("heapUsed", heap.getUsed())
        .put("external", 0)
        .put("arrayBuffers", 0);
    var cpu = ProcessStat.own();
    page.putObject("cpu").put("user", cpu.userMicros()).put("system", cpu.systemMicros());
    page.put("role", engine.role().word()).put("diskMarks", engine.disk().marksPassed());
    page.set("engine", Json.mapper().valueToTree(s));
    return withBuild ? page.set("build", Json.mapper().valueToTree(build)) : page;
  }

  /** The open sessions, and PostgreSQL's version and settings. */
  private ObjectNode database() {
    var sessions = engine.metering().sessions();
    var database =
        Json.object()
            .put("poolSize", sessions.open())
            .put("idleConnections", sessions.idle())
            .put("waitingRequests", 0);
    var server = engine.metering().server();
    if (server != null) {
      database.put("version", server.version());
      database.set("settings", Json.mapper().valueToTree(server.settings()));
    }
    return database;
  }

  /**
   * The Prometheus text page; one at a time, since a refresh replaces series.
   *
   * @param all with the series of every tenant, queue and group, instead of a bounded number
   */
  synchronized byte[] prometheus(boolean all) {
    stats = engine.stats();
    var address = engine.primary().address();
    if (address != null) {
      primary.register(List.of(MultiGauge.Row.of(Tags.of("address", address), 1)));
    }
    var page = new StringBuilder();
    series.write(engine.metering(), all, page);
    groupSeries.accept(all, page);
    return page.insert(0, SeriesText.scraped(registry::scrape))
        .toString()
        .getBytes(StandardCharsets.UTF_8);
  }

  private void queenMeters() {
    counter("queen.process.push.requests", "Push requests", EngineStats::pushRequests);
    counter("queen.process.push.messages", "Messages pushed", EngineStats::pushMessages);
    counter("queen.process.pop.requests", "Pop requests", EngineStats::popRequests);
    counter("queen.process.pop.messages", "Messages popped", EngineStats::popMessages);
    counter("queen.process.ack.requests", "Acknowledge requests", EngineStats::ackRequests);
    counter("queen.process.ack.messages", "Messages acknowledged", EngineStats::ackMessages);
    meters.gauge(
        "queen.uptime.seconds", "Seconds since the start", () -> ProcessUse.uptimeMs() / 1000.0);
    meters.gauge(
        "queen.process.resident.memory.bytes",
        "Resident memory",
        () -> ProcessStat.own().residentBytes());
    gauge("queen.parked.long.polls", "Pops waiting in a long poll", EngineStats::parkedConsumers);
  }

  /** The cell's counters are those of this process, since only one broker serves. */
  private void clusterMeters() {
    cluster("queen.cluster.push.requests", EngineStats::pushRequests);
    cluster("queen.cluster.push.messages", EngineStats::pushMessages);
    cluster("queen.cluster.pop.requests", EngineStats::popRequests);
    cluster("queen.cluster.pop.messages", EngineStats::popMessages);
    cluster("queen.cluster.pop.empty", EngineStats::popEmpty);
    acks("success", TenantCounts::acksSucceeded);
    acks("failed", TenantCounts::acksFailed);
    DoubleSupplier dead = () -> series.sum(TenantCounts::deadLetters);
    meters.counter("queen.cluster.dlq", OF_CELL, dead, "scope", "cluster");
  }

  private void cluster(String name, ToLongFunction<EngineStats> value) {
    meters.counter(name, OF_CELL, () -> value.applyAsLong(stats), "scope", "cluster");
  }

  private void acks(String result, ToLongFunction<TenantCounts> value) {
    DoubleSupplier sum = () -> series.sum(value);
    meters.counter("queen.cluster.ack", OF_CELL, sum, "scope", "cluster", "result", result);
  }

  private void primaryMeters() {
    meters.gauge(
        "queencell.db.timeline", "The primary's timeline", () -> engine.primary().timeline());
    meters.gauge(
        "queencell.db.replicas", "Replicas of the primary", () -> engine.primary().replicas());
    flag(
        "queencell.db.synchronous",
        "1 while commits wait for a standby",
        () -> engine.primary().synchronous());
    meters.gauge(
        "queencell.db.last.switch.timestamp.seconds",
        "When the broker last switched to a promoted primary",
        () ->
            Objects.requireNonNullElse(engine.primary().lastSwitchAt(), Instant.EPOCH)
                .getEpochSecond());
    meters.counter(
        "queencell.db.switches", "Promotions followed", () -> engine.primary().switches());
    for (var age : DatabaseAges.GAUGES) {
      DoubleSupplier value = () -> age.value().applyAsLong(engine.primary().ages());
      meters.gauge(age.name(), age.help(), value, "database", "messages");
    }
  }

  private void gateMeters(Pushes pushes, Maintenance maintenance) {
    var metering = engine.metering();
    meters.gauge("queen.db.pool.size", "Sessions open", () -> metering.sessions().open());
    meters.gauge("queen.db.pool.idle", "Sessions idle", () -> metering.sessions().idle());
    meters.gauge(
        "queen.db.pool.active",
        "Database sessions in use",
        () -> metering.sessions().open() - metering.sessions().idle());
    var disk = pushes.spoolDirectory().map(Path::toFile).orElse(null);
    if (disk != null) {
      meters.gauge(
          "queencell.disk.free.bytes", "Free bytes on the spool's disk", disk::getUsableSpace);
      meters.gauge("queencell.disk.size.bytes", "Size of the spool's disk", disk::getTotalSpace);
    }
    meters.budget("spool_bytes", pushes::spoolUse);
    meters.gauge(
        "queen.file.buffer.pending", "Pushes spooled", () -> pushes.status().pendingRecords());
    meters.gauge(
        "queen.file.buffer.failed",
        "Spool files with pushes that could not be stored",
        () -> pushes.status().failedFiles());
    flag(
        "queen.file.buffer.db.healthy",
        "1 while pushes reach the database",
        () -> pushes.status().healthy());
    flag("queen.maintenance.mode.enabled", "1 while pushes are paused", maintenance::pushSwitch);
  }

  private void diskMeters() {
    var disk = engine.disk();
    meters.gauge(
        "queencell.database.disk.size.bytes",
        "Size of the database's disk; 0 if unknown",
        () -> disk.level().sizeBytes());
    meters.gauge(
        "queencell.database.disk.free.bytes",
        "Free bytes on the database's disk",
        () -> disk.level().freeBytes());
    meters.gauge(
        "queencell.database.disk.marks", "Disk watermarks exceeded: 0, 1 or 2", disk::marksPassed);
    meters.gauge(
        "queencell.tenant.deletion.age.seconds",
        "Age of the oldest deletion of a tenant that may still have rows",
        disk.deletionAgeSeconds::get);
    meters.gauge(
        "queencell.database.disk.reserve.bytes",
        "Disk space held in reserve",
        disk.reserve::heldBytes);
    meters.counter(
        "queencell.database.disk.refusals", "Requests refused for a full disk", disk.refusals::sum);
  }

  /** The meters of the writer's inbox, of the requests in each commit, and of autopilot. */
  private void commandMeters() {
    for (var kind : CommandKind.values()) {
      var name = kind.name().toLowerCase(Locale.ROOT);
      String[] lane = {"lane", name};
      var waiting = of(kind, Commands::waiting);
      var admitted = of(kind, Commands::admitted);
      var waited = of(kind, commands -> commands.waitNanos() / NANOS_PER_SECOND);
      meters.gauge("queen.admission.waiting", "Commands waiting for the writer", waiting, lane);
      meters.counter("queen.admission.admitted", "Commands admitted to the writer", admitted, lane);
      meters.counter(
          "queen.admission.wait.seconds", "Time that commands waited for the writer", waited, lane);
      if (kind != CommandKind.MAINT) {
        String[] op = {"op", name};
        var commits = of(kind, Commands::commits);
        var requests = of(kind, Commands::requests);
        var messages = of(kind, Commands::messages);
        meters.counter("queen.batch.commits", "Commits that included this operation", commits, op);
        meters.counter("queen.batch.requests", "Requests in commits, by operation", requests, op);
        meters.counter("queen.batch.messages", "Messages in commits, by operation", messages, op);
      }
    }
    autopilotMeters("on", true);
    autopilotMeters("shadow", false);
  }

  private DoubleSupplier of(CommandKind kind, ToDoubleFunction<Commands> value) {
    return () -> value.applyAsDouble(engine.metering().commands(kind));
  }

  private void autopilotMeters(String mode, boolean applied) {
    meters.counter(
        "queencell.autopilot.pops",
        "Pops whose number of partitions the broker chose; shadow: not applied",
        () -> engine.metering().autopilot(applied).pops(),
        "mode",
        mode);
    meters.counter(
        "queencell.autopilot.partitions",
        "Partitions that the broker chose for pops",
        () -> engine.metering().autopilot(applied).partitions(),
        "mode",
        mode);
  }

  private void engineMeters() {
    counter("queencell.pops.empty", "Pops that returned no message", EngineStats::popEmpty);
    counter("queencell.acks.failed", "Acknowledgements refused", EngineStats::ackFailed);
    counter("queencell.leases.expired", "Leases that expired", EngineStats::leasesExpired);
    counter("queencell.redeliveries", "Messages delivered again", EngineStats::redeliveries);
    counter("queencell.commits", "Transactions of the journal", EngineStats::commits);
    counter(
        "queencell.commit.messages",
        "Messages appended by journal commits",
        EngineStats::commitMessages);
    meters.counter(
        "queencell.commit.seconds",
        "Time spent waiting for journal commits",
        () -> stats.commitNanos() / NANOS_PER_SECOND);
    counter("queencell.cold.reads", "Reads that missed the tail cache", EngineStats::coldReads);
    counter(
        "queencell.cursor.faults",
        "Positions of consumer groups that no rule explains",
        EngineStats::cursorFaults);
    counter(
        "queencell.takeovers",
        "Times this broker took ownership of the database",
        EngineStats::takeovers);
    gauge("queencell.queues", "Queues known", EngineStats::queues);
    gauge("queencell.partitions", "Partitions of all queues", EngineStats::partitions);
    gauge("queencell.tail.cache.bytes", "Segments in memory", EngineStats::tailCacheBytes);
    gauge("queencell.inbox.bytes", "Work not yet committed", EngineStats::inboxBytes);
    flag(
        "queencell.owner",
        "1 while this broker owns its database",
        () -> engine.role() == Engine.Role.OWNER);
  }

  private void counter(String name, String text, ToLongFunction<EngineStats> value) {
    meters.counter(name, text, () -> value.applyAsLong(stats));
  }

  private void gauge(String name, String text, ToLongFunction<EngineStats> value) {
    meters.gauge(name, text, () -> value.applyAsLong(stats));
  }

  private void flag(String name, String text, BooleanSupplier holds) {
    meters.gauge(name, text, () -> holds.getAsBoolean() ? 1 : 0);
  }
}
