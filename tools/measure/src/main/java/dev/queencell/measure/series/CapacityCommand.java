package dev.queencell.measure.series;

import dev.queencell.cell.api.Api;
import dev.queencell.cell.plan.Budget;
import dev.queencell.cell.plan.CellPlan;
import dev.queencell.measure.file.CsvFile;
import dev.queencell.measure.file.JsonFile;
import dev.queencell.measure.file.Numbers;
import dev.queencell.measure.point.Point;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/**
 * {@code measure.jar capacity}: plans and evaluates the benchmark runs of {@code
 * tools/capacity.sh}, which finds how many tenants fit in a queue installation. Two runs that
 * measure a tenant's resource use ({@link TenantCosts}) come first, while the services' heaps are
 * still small, and then a {@link TenantLadder} (runs with rising numbers of tenants) for each
 * target (proxy or broker). A quick test has only the ladders, and begins no step whose load alone
 * would outlast its deadline.
 */
@Command(
    name = "capacity",
    description = "Plans load tests with more and more tenants, and reports how many fit.")
public final class CapacityCommand extends SeriesCommand<CapacityPlan> {
  private static final String SETTING_FILE = "capacity-setting.json";
  private static final String ALONE = "cost-alone";
  private static final String IDLE = "cost-idle";
  private static final long GIB = 1L << 30;
  private static final double TENANTS_MAX = 100_000;
  private static final Duration METRICS_DEADLINE = Duration.ofSeconds(30);
  private static final Pattern CONNECTIONS_MAX =
      Pattern.compile("queencell_proxy_connections_max ([0-9]+)");

  /** What a quick step takes beside its load and two ramps, mostly to start and end JVMs. */
  private static final long STEP_OVERHEAD_SECONDS = 15;

  private final InstantSource clock;

  public CapacityCommand() {
    this(InstantSource.system());
  }

  CapacityCommand(InstantSource clock) {
    super(SeriesFolder.Kind.CAPACITY, CapacityPlan.class);
    this.clock = clock;
  }

  @Command(
      name = "begin",
      description = "Writes the plan; with --resume, fails if the plan has changed.")
  void begin(
      @Option(names = "--out", required = true) Path out,
      @Option(names = "--plan", required = true) String tenantPlan,
      @Option(names = "--targets", split = ",", required = true) List<String> targets,
      @Option(names = "--mix", defaultValue = Mix.DEFAULT) String mix,
      @Option(names = "--tenants", split = ",") List<Double> tenants,
      @Option(names = "--from", defaultValue = "1000") double from,
      @Option(names = "--to", defaultValue = "16000") double to,
      @Option(names = "--step") Double step,
      @Option(names = "--factor", defaultValue = "2") double factor,
      @Option(names = "--refine", defaultValue = "2") int refine,
      @Option(names = "--p99-ms", defaultValue = "250") double p99LimitMs,
      @Option(names = "--tenant-rate") Double tenantRate,
      @Option(names = "--price") Double price,
      @Option(names = "--seconds", required = true) int seconds,
      @Option(names = "--drain", required = true) int drainSeconds,
      @Option(names = "--warmup", required = true) int warmupSeconds,
      @Option(names = "--resume") boolean resume,
      @Option(names = "--quick") boolean quick,
      @Parameters(description = "The loader's options, after --.") List<String> loaderOptions)
      throws IOException {
    begin(
        out,
        resume,
        () ->
            new CapacityPlan(
                tenantPlan,
                targets,
                Mix.parse(mix),
                counts(tenants, from, Math.max(from, to), step, factor),
                refine,
                p99LimitMs,
                tenantRate,
                price,
                loaderOptions == null ? List.of() : loaderOptions,
                seconds,
                drainSeconds,
                warmupSeconds,
                quick));
  }

  private static List<Integer> counts(
      List<Double> listed, double from, double to, Double step, double factor) {
    var counts = listed;
    if (counts == null) {
      counts = step == null ? Rates.byFactor(from, to, factor) : Rates.byStep(from, to, step);
    }
    if (counts.stream().anyMatch(count -> !(count >= 2 && count <= TENANTS_MAX))) {
      throw new IllegalArgumentException("a step takes 2 to 100000 tenants");
    }
    return counts.stream().map(Double::intValue).sorted().distinct().toList();
  }

  @Command(
      name = "setting",
      description = "Derives the loads from the cell's plans, and prints them.")
  void setting(
      @Option(names = "--out", required = true) Path out,
      @Option(names = "--plans", required = true) Path plans,
      @Option(names = "--disk-of", description = "A folder on the database's disk.") Path disk,
      @Option(names = "--disk", description = "The disk's size in GiB, instead of --disk-of.")
          Double diskGib,
      @Option(names = "--cell-mem", defaultValue = "0") double cellMemoryGib,
      @Option(names = "--connections-max") Long given,
      @Option(names = "--deadline") Long deadlineEpochSeconds,
      @Option(names = "--proxy-admin-url", description = "Reads --connections-max from this proxy.")
          String proxyAdminUrl)
      throws IOException, InterruptedException {
    var connectionsMax = proxyAdminUrl == null ? given : connectionsMax(proxyAdminUrl);
    var plan = folder(out).plan(CapacityPlan.class);
    Long freeBytes = null;
    long sizeBytes = Long.MAX_VALUE;
    if (diskGib != null) {
      sizeBytes = (long) (diskGib * GIB);
      freeBytes = sizeBytes;
    } else if (disk != null) {
      sizeBytes = Files.getFileStore(disk).getTotalSpace();
      freeBytes = Files.getFileStore(disk).getUsableSpace();
    }
    long reservedBytes = reservedBytes(sizeBytes, cellMemoryGib);
    try {
      var setting =
          CapacitySetting.of(
              plan,
              JsonFile.read(plans),
              freeBytes,
              reservedBytes,
              connectionsMax,
              deadlineEpochSeconds);
      JsonFile.write(out.resolve(SETTING_FILE), setting);
      print(
          "an active tenant sends %s/s, one at its limit %s/s%n"
              .formatted(Rates.plain(setting.activePerSec()), Rates.plain(setting.limitPerSec())));
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), e.getMessage(), e);
    }
  }

  /** The WAL of both servers, and the free space at which the broker begins to refuse pushes. */
  private static long reservedBytes(long diskBytes, double cellMemoryGib) {
    var plan = CellPlan.of(Budget.of(0, cellMemoryGib, Budget.Host.here()));
    long walMib =
        Stream.of("pg", "statepg")
            .map(unit -> plan.serverSettings(unit).get("max_wal_size"))
            .mapToLong(size -> Long.parseLong(size.replace("MB", "")))
            .sum();
    return (walMib << 20) + Math.min(diskBytes / 8, 2 * GIB);
  }

  /** The most connections that the proxy takes; null when its metrics lack it. */
  private static Long connectionsMax(String proxyAdminUrl) throws InterruptedException {
    try (var proxy = new Api(proxyAdminUrl, Map.of(), METRICS_DEADLINE, List.of())) {
      var gauge = CONNECTIONS_MAX.matcher(proxy.get("/metrics/prometheus").body());
      return gauge.find() ? Long.valueOf(gauge.group(1)) : null;
    }
  }

  @Override
  Optional<Planned> next(SeriesFolder folder, CapacityPlan plan) throws IOException {
    var setting = setting(folder);
    long stepSeconds = 2L * plan.warmupSeconds() + plan.seconds() + STEP_OVERHEAD_SECONDS;
    if (setting.deadlineEpochSeconds() != null
        && clock.instant().getEpochSecond() + stepSeconds > setting.deadlineEpochSeconds()) {
      return Optional.empty();
    }
    var first = plan.targets().getFirst();
    var forCosts =
        List.of(
            planned(ALONE, first, new Mix.Counts(0, 0, 1, 0), setting),
            planned(IDLE, first, new Mix.Counts(0, idleTenants(plan), 1, 0), setting));
    var next = missing(folder, plan.quick() ? List.of() : forCosts);
    for (var ladder : ladders(folder, plan)) {
      var target = ladder.target();
      next =
          next.or(() ->
              ladder
                  .next()
                  .map(count ->
                      planned(target + "-" + count, target, plan.mix().of(count), setting)));
    }
    return plan.quick() && next.isPresent()
        ? Optional.of(onCleanQueues(next.get(), folder, plan))
        : next;
  }

  /** A failed step can leave a backlog and leases, so the steps after it use another queue. */
  private static Planned onCleanQueues(Planned step, SeriesFolder folder, CapacityPlan plan)
      throws IOException {
    long failures =
        folder.points().stream()
            .filter(point -> !TenantLadder.Step.of(0, point, plan).passes())
            .count();
    return new Planned(step.what() + " -queue orders-" + failures, step.name());
  }

  /** The arguments for the script: how many tenants must exist, and then the loader's options. */
  private static Planned planned(
      String name, String target, Mix.Counts counts, CapacitySetting setting) {
    var words =
        "%d -target %s -tenants %d -active-tenants %d -busy-tenants %d -per-tenant-rate %s -busy-rate %s"
            .formatted(
                counts.tenants(),
                target,
                counts.connected(),
                counts.producing(),
                counts.limit(),
                Rates.plain(setting.activePerSec()),
                Rates.plain(setting.limitPerSec()));
    return new Planned(words, name);
  }

  private static int idleTenants(CapacityPlan plan) {
    return plan.tenantCounts().getFirst() - 1;
  }

  @Override
  void takeIn(Path out, Planned planned, String runId) throws IOException {
    var plan = folder(out).plan(CapacityPlan.class);
    var point =
        Point.whole(out, runId)
            .orElseThrow(() -> new IOException(runId + " left no complete summary"));
    write(folder(out), plan);
    print(CapacityText.line(TenantLadder.Step.of(0, point, plan)) + "\n");
  }

  @Override
  boolean show(SeriesFolder folder, CapacityPlan plan) throws IOException {
    write(folder, plan);
    var ladders = ladders(folder, plan);
    print(CapacityText.render(CapacityText.steps(ladders)) + "\n");
    for (var ladder : ladders) {
      print(new CapacityResult(ladder, costs(folder, plan, ladder)).text() + "\n");
    }
    var costs = costs(folder, plan, ladders.getFirst());
    if (costs.isPresent()) {
      print("\n" + CapacityText.render(CapacityText.costs(costs.get())) + "\n");
    }
    advice(plan, ladders, costs).forEach(line -> print(line + "\n"));
    return ladders.getFirst().fit().isPresent();
  }

  @Override
  void write(SeriesFolder folder, CapacityPlan plan) throws IOException {
    var ladders = ladders(folder, plan);
    var findings =
        Json.object().put("finished", ladders.stream().allMatch(one -> one.next().isEmpty()));
    var answers = findings.putArray("answers");
    var steps = new ArrayList<Map<String, Object>>();
    for (var ladder : ladders) {
      var result = new CapacityResult(ladder, costs(folder, plan, ladder));
      answers
          .addObject()
          .put("target", ladder.target())
          .put("tenants", result.tenants().orElse(null))
          .put("limitedBy", result.limitedBy().orElse(null))
          .put("text", result.text());
      ladder.steps().forEach(step -> steps.add(row(ladder.target(), step)));
    }
    findings.putPOJO("steps", steps).putPOJO("stepTable", CapacityText.steps(ladders));
    var costs = costs(folder, plan, ladders.getFirst());
    findings.putPOJO("costTable", costs.map(CapacityText::costs).orElse(null));
    findings.putPOJO("advice", advice(plan, ladders, costs));
    findings.put("capacity", costs.map(CapacityText::capacity).orElse(null));
    var head = row("", new TenantLadder.Step(0, Point.of("", Json.object()), "")).keySet();
    var csv = new StringBuilder(CsvFile.line(List.copyOf(head)));
    steps.forEach(row -> csv.append(CsvFile.line(new ArrayList<>(row.values()))));
    folder.write(plan, findings, csv);
  }

  private static List<String> advice(
      CapacityPlan plan, List<TenantLadder> ladders, Optional<TenantCosts> costs) {
    return plan.quick()
        ? CapacityText.caveats(plan, ladders)
        : costs.map(CapacityText::advice).orElse(List.of());
  }

  private static Map<String, Object> row(String target, TenantLadder.Step step) {
    var row = new LinkedHashMap<String, Object>();
    row.put("target", target);
    row.put("tenants", step.tenants());
    row.put("runId", step.point().runId());
    row.put("passes", step.passes());
    row.put("failure", step.passes() ? null : step.failure());
    for (var metric :
        List.of(Metric.DELIVERED, Metric.P50, Metric.P99, Metric.CELL_CORES, Metric.THROTTLED)) {
      row.put(metric.key, Numbers.exact(metric.of(step.point())));
    }
    row.put("worstTenantsP99Ms", Numbers.exact(step.worstTenantsP99Ms()));
    return row;
  }

  private static Optional<TenantCosts> costs(
      SeriesFolder folder, CapacityPlan plan, TenantLadder ladder) throws IOException {
    var alone = folder.point(ALONE);
    var idle = folder.point(IDLE);
    if (alone.isEmpty() || idle.isEmpty() || ladder.fit().isEmpty()) {
      return Optional.empty();
    }
    var fit = ladder.fit().get();
    return Optional.of(
        new TenantCosts(
            plan,
            setting(folder),
            alone.get(),
            idle.get(),
            idleTenants(plan),
            fit.point(),
            plan.mix().of(fit.tenants())));
  }

  private static CapacitySetting setting(SeriesFolder folder) throws IOException {
    return Json.mapper()
        .treeToValue(JsonFile.read(folder.path().resolve(SETTING_FILE)), CapacitySetting.class);
  }

  /** A ladder for each target, of the steps whose summaries are in the folder. */
  private static List<TenantLadder> ladders(SeriesFolder folder, CapacityPlan plan)
      throws IOException {
    var ladders = new ArrayList<TenantLadder>();
    for (var target : plan.targets()) {
      var steps = new ArrayList<TenantLadder.Step>();
      var repeated = new TreeSet<Integer>();
      for (int count : measuredCounts(folder.path(), target)) {
        if (folder.timesMeasured(target + "-" + count) > 1) {
          repeated.add(count);
        }
        folder
            .point(target + "-" + count)
            .ifPresent(point -> steps.add(TenantLadder.Step.of(count, point, plan)));
      }
      ladders.add(new TenantLadder(plan, target, steps, repeated));
    }
    return ladders;
  }

  private static Set<Integer> measuredCounts(Path folder, String target) throws IOException {
    var name = Pattern.compile(Pattern.quote(target) + "-(\\d{1,6})(_\\d+)?\\.summary\\.json");
    var counts = new TreeSet<Integer>();
    if (Files.isDirectory(folder)) {
      try (var files = Files.list(folder)) {
        files
            .map(file -> name.matcher(file.getFileName().toString()))
            .filter(Matcher::matches)
            .forEach(match -> counts.add(Integer.valueOf(match.group(1))));
      }
    }
    return counts;
  }
}
