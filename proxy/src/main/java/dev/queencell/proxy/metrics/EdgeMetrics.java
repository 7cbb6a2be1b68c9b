package dev.queencell.proxy.metrics;

import dev.queencell.platform.Json;
import dev.queencell.platform.SeriesText;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.process.JvmAllocation;
import dev.queencell.platform.sql.DatabaseAges;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import tools.jackson.databind.JsonNode;

/**
 * The proxy's Prometheus metrics: requests by the route's authorisation class and status, refusals
 * by error code, and the gauges that other components register.
 *
 * <p>Thread-safe. Recording a request is one map lookup and a few adds.
 */
public final class EdgeMetrics implements AutoCloseable {
  private record Outcome(String routeClass, int statusGroup) {}

  private static final int STATUS_GROUP = 100;

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final JvmGcMetrics gc = new JvmGcMetrics();
  private final ConcurrentMap<Outcome, Timer> requests = new ConcurrentHashMap<>();
  private final LongAdder requestsBegun = new LongAdder();
  private final ConcurrentMap<String, Counter> refusals = new ConcurrentHashMap<>();
  private final ConcurrentMap<String, Counter> wouldBlock = new ConcurrentHashMap<>();
  private final ConcurrentMap<String, Counter> targetCalls = new ConcurrentHashMap<>();
  private final List<BiConsumer<SeriesText, Boolean>> ofTenants = new CopyOnWriteArrayList<>();
  private volatile Supplier<JsonNode> state = Json::object;
  private final Counter clientsGone =
      Counter.builder("queencell_proxy_clients_gone")
          .description("Requests whose client disconnected before the response")
          .register(registry);

  public EdgeMetrics() {
    new JvmMemoryMetrics().bindTo(registry);
    new JvmThreadMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
    gc.bindTo(registry);
    FunctionCounter.builder(
            "queencell.jvm.allocated.bytes", this, ignored -> JvmAllocation.totalBytes())
        .description("Heap bytes allocated")
        .register(registry);
  }

  /** Records a request that got a response, from the proxy or the broker. */
  public void responded(String routeClass, int status, long startedNs) {
    requests
        .computeIfAbsent(new Outcome(routeClass, status / STATUS_GROUP), this::timer)
        .record(System.nanoTime() - startedNs, TimeUnit.NANOSECONDS);
  }

  /** Counts a tenant's request at its beginning. */
  public void requestBegan() {
    requestsBegun.increment();
  }

  /** The number of tenants' requests so far, with those that still wait for their response. */
  public long requestCount() {
    return requestsBegun.sum();
  }

  /** Counts a refusal by its code. */
  public void refused(String code) {
    count(refusals, "refusals", "Requests refused by the proxy, by code", "code", code);
  }

  /** Counts a request over a limit that shadow mode let through. */
  public void wouldBlock(String limit) {
    var description = "Requests over a limit that shadow mode let through";
    count(wouldBlock, "would_block", description, "limit", limit);
  }

  /** Counts a call of a tenant's target by how it has ended. */
  public void targetCalled(String outcome) {
    count(targetCalls, "target_calls", "Calls of targets, by outcome", "outcome", outcome);
  }

  /** Counts a client that disconnected before its response. */
  public void clientGone() {
    clientsGone.increment();
  }

  /** Registers a gauge. */
  public void gauge(String name, String description, Supplier<Number> value) {
    Gauge.builder("queencell_proxy_" + name, value).description(description).register(registry);
  }

  /** Registers gauges for the use and the capacity of a resource that all tenants share. */
  public void budget(String name, Supplier<BudgetUse> use) {
    tagged(BudgetUse.USED, BudgetUse.USED_HELP, () -> use.get().used(), "budget", name);
    tagged(BudgetUse.CAPACITY, BudgetUse.CAPACITY_HELP, () -> use.get().capacity(), "budget", name);
  }

  /**
   * Shows the figures of the tenant-state service, which has no page of its own: its database's
   * ages, mails, purges and backups.
   *
   * @param figures the last response of its change feed
   */
  public void showState(Supplier<JsonNode> figures) {
    state = figures;
    for (var age : DatabaseAges.GAUGES) {
      Supplier<Number> value =
          () -> age.value().applyAsLong(DatabaseAges.of(figures.get().path("ages")));
      tagged(age.name(), age.help(), value, "database", "state");
    }
    showMail(name -> figures.get().path("mail").path(name).asLong(0));
    tagged(
        "queencell_tenant_deletion_age_seconds",
        "Age of the oldest deletion of a tenant that may still have rows",
        () -> figures.get().path("purge_age_seconds").asLong(0));
  }

  /**
   * Without a backup or a muted cluster, a series with an empty label shows that the metric works.
   */
  private void addBackups(SeriesText series) {
    var known = state.get().path("backups");
    var ages = known.path("age_seconds");
    series.gauge(
        "queencell_backup_age_seconds",
        "Time since a cell's last backup, or else its first real tenant; -1: neither");
    ages.forEachEntry((cell, age) -> series.add(age.asDouble(), List.of("of_cell", cell)));
    if (ages.isEmpty()) {
      series.add(-1, List.of("of_cell", ""));
    }
    var muted = known.path("muted_clusters");
    series.gauge("queencell_cluster_muted", "1 for a restored cluster until it is unblocked");
    muted.forEachEntry(
        (slug, tenant) -> series.add(1, List.of("cluster", slug, "tenant", tenant.asString())));
    if (muted.isEmpty()) {
      series.add(0, List.of("cluster", ""));
    }
  }

  /** Shows the tenant state's counts of mails, which the function gives by name. */
  private void showMail(ToLongFunction<String> counts) {
    tagged(
        "queencell_mail_consecutive_failures",
        "Failed attempts to send mail since the last sent mail",
        () -> counts.applyAsLong("consecutive_failures"));
    Map.of(
            "sent",
            "Mails that the SMTP server accepted",
            "failed_attempts",
            "Failed attempts to send mail",
            "dropped",
            "Mails that were rejected permanently, or failed for a day")
        .forEach((name, help) ->
            FunctionCounter.builder(
                    "queencell_mail_" + name, this, _ -> (double) counts.applyAsLong(name))
                .description(help)
                .register(registry));
  }

  /**
   * Registers a gauge with a series per tenant; the callback's flag is true when all tenants are
   * wanted.
   */
  public void gauges(String name, String description, BiConsumer<SeriesText, Boolean> series) {
    ofTenants.add(
        (page, all) -> series.accept(page.gauge("queencell_proxy_" + name, description), all));
  }

  /**
   * Everything, in Prometheus' text format.
   *
   * @param tenants {@code all} for the series of every tenant, {@code none} for none of them;
   *     anything else, null too, for a bounded number
   */
  public String scrape(String tenants) {
    var page = new StringBuilder(SeriesText.scraped(registry::scrape));
    addBackups(new SeriesText(page));
    if (!"none".equals(tenants)) {
      ofTenants.forEach(series -> series.accept(new SeriesText(page), "all".equals(tenants)));
    }
    return page.toString();
  }

  @Override
  public void close() {
    gc.close();
    registry.close();
  }

  private void tagged(String name, String help, Supplier<Number> value, String... tags) {
    Gauge.builder(name, value).description(help).tags(tags).register(registry);
  }

  private void count(Map<String, Counter> known, String name, String help, String tag, String key) {
    var counter = known.get(key);
    if (counter == null) {
      var builder = Counter.builder("queencell_proxy_" + name).description(help).tag(tag, key);
      counter = builder.register(registry);
      known.put(key, counter);
    }
    counter.increment();
  }

  private Timer timer(Outcome outcome) {
    return Timer.builder("queencell_proxy_requests")
        .description("Request duration at the proxy, by route class and status group")
        .tag("class", outcome.routeClass())
        .tag("status", outcome.statusGroup() + "xx")
        .register(registry);
  }
}
