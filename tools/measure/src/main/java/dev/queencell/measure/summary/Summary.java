package dev.queencell.measure.summary;

import dev.queencell.measure.point.Doubt;
import dev.queencell.measure.point.Growth;
import dev.queencell.measure.point.MeasuredSpan;
import dev.queencell.measure.point.Point;
import dev.queencell.measure.sample.Sample;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Computes the summary of one benchmark run from the load generator's result file and the resource
 * samples. An unknown number is {@code null}, never 0.
 *
 * <p>Costs per message divide what the queue installation used in the measured period by the
 * messages that arrived in it, whenever they were due: CPU per second over messages per second, so
 * that a sampler that missed a part of the period changes the precision and not the result. With
 * {@code tooFewForCosts} there are none, since they would be those of idling or of refusing.
 */
final class Summary {
  static final List<String> UNITS = List.of("broker", "proxy", "state", "pg", "statepg");

  private static final int TOP_WAITS = 8;
  private static final double MICROS_PER_SECOND = 1_000_000.0;
  private static final int ARRIVED_MIN = 30;
  private static final double ARRIVED_OF_SENT_MIN = 0.1;

  private final Point point;
  private final ServiceCounters counters;
  private final MeasuredSpan window;
  private final double arrivedPerSec;
  private final boolean tooFewForCosts;
  private final ObjectNode out = Json.object();

  private Summary(Point point, ServiceCounters counters) {
    this.point = point;
    this.counters = counters;
    this.window = steadyWindow(point);
    double arrived = point.number("deliveredInSteady");
    double counted = arrived / point.number("steadySeconds");
    this.arrivedPerSec = Double.isFinite(counted) ? counted : point.number("deliveredPerSec");
    double sent = point.number("steadyTotals.offered") - point.number("steadyTotals.shed");
    this.tooFewForCosts = arrived < ARRIVED_MIN || arrived < ARRIVED_OF_SENT_MIN * sent;
  }

  /** Joins the loader's record and the samples of a point. */
  static ObjectNode of(Point point, ServiceCounters counters, List<Sample> threads) {
    var summary = new Summary(point, counters);
    summary.loader();
    summary.cpu();
    summary.stages(threads);
    summary.compilers(threads);
    summary.services();
    summary.shadowMode();
    summary.postgres();
    summary.memory();
    summary.growth();
    summary.waits();
    summary.otherTraffic();
    summary.limit();
    summary.sampler();
    summary.neighbours();
    Slices.of(point).forEach(slice -> summary.slice(new Summary(slice, counters)));
    var doubts = summary.out.putArray("doubts");
    Doubt.of(Point.of(point.runId(), summary.out)).forEach(doubt -> doubts.add(doubt.key()));
    return summary.out;
  }

  /** Appends a slice of a paired run to the summary, with its costs and the run's verdict. */
  private void slice(Summary slice) {
    slice.copy(point.record(), "verdict");
    slice.copy(slice.point.record(), "side", "target", "config");
    slice.copy(slice.point.record(), "rateHeld", "deliveredPerSec", "latencyMs");
    slice.cpu();
    slice.postgres();
    // During a direct slice the proxy sees only the other side's idle long polls.
    if (slice.point.text("target").equals("proxy")) {
      slice.services();
    }
    out.withArray("slices").add(slice.out);
  }

  private static MeasuredSpan steadyWindow(Point point) {
    if (point.usage().isEmpty()) {
      return MeasuredSpan.NONE;
    }
    double startEpochMs = point.number("steadyStartEpochMs");
    double seconds = point.number("steadySeconds");
    if (Double.isNaN(startEpochMs) || !(seconds > 0)) {
      return MeasuredSpan.whole(point.usage());
    }
    return MeasuredSpan.at(point.usage(), (long) startEpochMs, seconds);
  }

  /**
   * The loader's figures, and the caps that the kernel had in force.
   *
   * <ul>
   *   <li>{@code tunedForOtherCaps}: the caps that the cell was sized for, as options of {@code
   *       up}; null when they were in force.
   *   <li>{@code config}, {@code cell}: the loader's options, and the cell's home and caps.
   *   <li>{@code plans}: how many of the loaded tenants were on each plan.
   *   <li>{@code offeredPerSec}, {@code achievedPushPerSec}, {@code deliveredPerSec}: messages due
   *       in the window, and those of them that were accepted, and first delivered, within it.
   *   <li>{@code arrivedPerSec}: all messages first delivered in the window, whenever they were
   *       due.
   *   <li>{@code missing}, {@code duplicate}, {@code crossTenant}: messages of the whole run. So
   *       are {@code refusedMessages}, whose push a limit refused, and {@code failedMessages},
   *       whose push failed otherwise.
   *   <li>{@code latencyMs}: from the scheduled instant to the delivery. {@code tenantP99Ms} has
   *       the percentiles of the tenants' own p99, or null for one tenant. Both cover the ramp too
   *       if {@code latencyIncludesRamp}.
   *   <li>{@code rampMaxLatencyMs}: the worst push or delivery that was due during the ramp.
   *   <li>{@code shed}: messages not sent because too many pushes were in flight. {@code backlog}:
   *       those still queued at the end.
   *   <li>{@code tls}: the loader's TLS provider; null over plain HTTP.
   * </ul>
   */
  private void loader() {
    out.set("runId", point.record().path("runId"));
    out.set("verdict", point.record().path("verdict"));
    copy(point.sampler(), "capped", "capCpus", "capMemoryBytes", "tunedForOtherCaps");
    copy(point.record(), "target", "mode", "config", "cell", "partial", "plans");
    copy(point.record(), "pushOnly", "closedLoop");
    copy(point.record(), "offeredPerSec", "achievedPushPerSec", "deliveredPerSec");
    put("arrivedPerSec", arrivedPerSec);
    copy(point.record(), "missing", "duplicate", "crossTenant", "loaderSaturated", "latencyMs");
    copy(point.record(), "tenantP99Ms", "backlog", "steadyTotals");
    copy(point.record(), "rampMaxLatencyMs", "latencyIncludesRamp", "tls");
    put("shed", point.number("totals.shed"));
    out.set("loaderSaturation", point.record().path("loader").get("saturation"));
    out.put("tooFewForCosts", tooFewForCosts);
    requestErrors();
    pushErrors();
    double steadySeconds = point.number("steadySeconds");
    put("steadySeconds", Double.isFinite(steadySeconds) ? steadySeconds : window.seconds());
    out.put("window", Double.isFinite(point.number("steadyStartEpochMs")) ? "steady" : "whole run");
    double own = point.number("loaderCores");
    double cores = Double.isFinite(own) ? own : cores("loader");
    put("loaderCores", cores);
    put("loaderCpuMicrosPerMessage", perMessage(cores * MICROS_PER_SECOND));
  }

  /** Over the whole run: requests that a limit refused, and requests that failed otherwise. */
  private void requestErrors() {
    long refused = 0;
    long failed = 0;
    for (var error : point.record().path("errors").properties()) {
      if (error.getKey().matches("\\w+\\.(429|403|413)(\\..*)?")) {
        refused += error.getValue().asLong(0);
      } else {
        failed += error.getValue().asLong(0);
      }
    }
    out.put("refusedRequests", refused).put("failedRequests", failed);
  }

  private void pushErrors() {
    var tenants = point.record().path("tenants").valueStream();
    double refused = tenants.mapToDouble(tenant -> tenant.path("refused").asDouble(0)).sum();
    put("refusedMessages", refused);
    put("failedMessages", point.number("totals.pushFailed") - refused);
  }

  /**
   * CPU of the cell and of each process. {@code throttledMicrosPerSec} is summed over CPUs, so it
   * can exceed a million. {@code cpuPressureShare} is the part of the time in which some thread
   * waited for a CPU, and {@code memoryPressureShare} for memory.
   */
  private void cpu() {
    put("cellCores", cores("slice"));
    put("cellCpuMicrosPerMessage", perMessage(used("slice", "cpuMicros")));
    byUnit("cores", UNITS, this::cores);
    byUnit("cpuMicrosPerMessage", UNITS, unit -> perMessage(used(unit, "cpuMicros")));
    put("throttledShare", throttledShare());
    put("capPeriods", Math.rint(used("slice", "periods") * window.seconds()));
    put("throttledMicrosPerSec", used("slice", "throttledMicros"));
    put("cpuPressureShare", pressureShare("cpu"));
    put("memoryPressureShare", pressureShare("memory"));
  }

  /** CPU of the broker's serial stages; null when PostgreSQL runs outside the cell. */
  private void stages(List<Sample> threads) {
    var stages = Stages.in(window, threads);
    var each = out.putObject("stageMicrosPerMessage");
    put(each, "writer", perMessage(stages.writer()));
    put(each, "journal", perMessage(stages.journal()));
    put("slowestStageMicrosPerMessage", perMessage(stages.slowest()));
  }

  /** {@code compilerCores}: the part of {@code cellCores} that the services' JIT compilers used. */
  private void compilers(List<Sample> threads) {
    var compilers =
        threads.stream().filter(line -> line.label("thread").contains("Compiler")).toList();
    double micros = window.total(compilers, "cpuMicros").amount();
    put(
        "compilerCores",
        threads.isEmpty() ? Double.NaN : micros / MICROS_PER_SECOND / window.seconds());
  }

  /**
   * {@code otherPushesPerSec}: messages that reached the broker beyond the loader's own. Null if
   * the loader's own are not known: a pipeline's stages push too, and a failed request may be
   * retried.
   */
  private void otherTraffic() {
    double all = counters.perSecond(window, "broker", ServiceCounters.PUSHED_MESSAGES);
    double own =
        DoubleStream.of(point.number("offeredPerSec"), acceptedPerSec())
            .filter(Double::isFinite)
            .max()
            .orElse(Double.NaN);
    boolean known = !point.text("mode").equals("cm") && point.record().path("errors").isEmpty();
    put("otherPushesPerSec", known ? Math.max(0, all - own) : Double.NaN);
  }

  /** With the ramp's backlog, which the broker counts too. */
  private double acceptedPerSec() {
    return point.number("steadyTotals.accepted") / point.number("steadySeconds");
  }

  /**
   * {@code shadowMode}: whether the load met a proxy that did not enforce limits at some time; null
   * if it met none. {@code wouldRefuseRequests}: what that proxy let pass over a limit in the whole
   * run.
   */
  private void shadowMode() {
    double enforcing = counters.least("proxy", ServiceCounters.ENFORCING);
    boolean isKnown = point.text("target").contains("proxy") && !Double.isNaN(enforcing);
    out.put("shadowMode", isKnown ? Boolean.valueOf(enforcing == 0) : null);
    put(
        "wouldRefuseRequests",
        isKnown ? counters.total("proxy", ServiceCounters.WOULD_BLOCK) : Double.NaN);
  }

  /** What the services count themselves. */
  private void services() {
    double requests = counters.perSecond(window, "proxy", ServiceCounters.PROXY_REQUESTS);
    put("proxyRequestsPerSec", requests);
    put("proxyRequestsPerMessage", perMessage(requests));
    put("proxyCpuMicrosPerRequest", used("proxy", "cpuMicros") / requests);
    byUnit(
        "allocatedBytesPerMessage",
        List.of("broker", "proxy"),
        unit -> perMessage(counters.perSecond(window, unit, ServiceCounters.ALLOCATED_BYTES)));
  }

  /** The broker's database, without the sampler's own commits. */
  private void postgres() {
    double commits = window.rate(point.database(), "commits");
    double fsyncs = window.rate(point.database(), "walFsyncs");
    put("commitsPerSec", commits);
    put("commitsPerMessage", perMessage(commits));
    put("walBytesPerMessage", perMessage(window.rate(point.database(), "walBytes")));
    put("walFsyncsPerMessage", perMessage(fsyncs));
    put("walFsyncMicrosMean", window.rate(point.database(), "walFsyncMicros") / fsyncs);
    put("checkpoints", amount("checkpointsTimed") + amount("checkpointsRequested"));
    put("databaseBytesMax", state(point.database(), "databaseBytes"));
    put("deadTuplesMax", state(point.database(), "deadTuples"));
  }

  /** A peak is the window's largest sample: the kernel's own covers the group's whole life. */
  private void memory() {
    var units = Stream.concat(UNITS.stream(), Stream.of("slice")).toList();
    byUnit("memoryPeakBytes", units, unit -> state(point.unit(unit), "memoryBytes"));
    byUnit(
        "memoryPeakWithoutCacheBytes",
        units,
        unit -> window.max(point.unit(unit), Sample::memoryWithoutCacheBytes));
    put("memoryBytes", state(point.unit("slice"), "memoryBytes"));
    byUnit("restarts", UNITS, this::restarts);
  }

  /**
   * {@code databaseGrowth} and {@code brokerMemoryGrowth}, which leaves out the page cache, are a
   * {@link Growth} each. {@code databaseFlat} is the verdict of {@link Flatness}.
   */
  private void growth() {
    var third = window.lastThird();
    put(
        "databaseGrowth",
        Growth.in(point, third, point.database(), one -> one.value("databaseBytes")));
    put(
        "brokerMemoryGrowth",
        Growth.in(point, third, point.unit("broker"), Sample::memoryWithoutCacheBytes));
    double walBytes = third.rate(point.database(), "walBytes") * third.seconds();
    out.put("databaseFlat", Flatness.judge(Point.of(point.runId(), out), walBytes).orElse(null));
  }

  /** NaN for a unit that was not sampled, such as an external server. */
  private double restarts(String unit) {
    var marks = point.unit(unit).stream().mapToDouble(line -> line.value("restarted"));
    return marks.filter(mark -> mark != Sample.UNKNOWN).reduce(Double::sum).orElse(Double.NaN);
  }

  private void waits() {
    if (point.usage().isEmpty() || point.database().isEmpty()) {
      out.putNull("topWaitEvents");
      return;
    }
    Predicate<Sample> ofClient = line -> line.label("backendType").equals("client backend");
    var events = point.waitEvents(ofClient.and(line -> window.contains(line.monotonicMs())));
    double all = events.stream().mapToLong(Map.Entry::getValue).sum();
    var top = out.putArray("topWaitEvents");
    for (var event : events.stream().limit(TOP_WAITS).toList()) {
      var entry = top.addObject().put("event", event.getKey());
      entry.put("backends", event.getValue()).put("share", rounded(event.getValue() / all));
    }
  }

  /** {@code commitTimeShare}: the part of the time in which the broker waited for a commit. */
  private void limit() {
    var rate = Point.of(point.runId(), out).heldRate();
    out.put("rateHeld", rate.isJudged() ? rate.isHeld() : null);
    double commitShare = counters.perSecond(window, "broker", ServiceCounters.COMMIT_SECONDS);
    put("commitTimeShare", commitShare);
    boolean capped = point.sampler().path("capCpus").isNumber();
    double cores = cores("slice");
    double loaderCores = cores("loader");
    var evidence =
        new Limit.Evidence(
            rate.isHeld(),
            point.flag("loaderSaturated"),
            capped,
            point.number("offeredPerSec"),
            point.flag("pushOnly") ? point.number("achievedPushPerSec") : arrivedPerSec,
            Limit.refusedPerSec(point.record()),
            new Limit.Waits(commitShare, pressureShare("cpu"), pressureShare("memory")),
            throttledShare(),
            capped || Double.isNaN(loaderCores) ? cores : cores + loaderCores,
            point.sampler().path(capped ? "capCpus" : "hostCpus").asDouble(Double.NaN));
    out.put("limitedBy", Double.isNaN(arrivedPerSec) ? null : Limit.of(evidence).word());
  }

  /** The periods without samples, the sampled share of the window, and what could not be read. */
  private void sampler() {
    out.putArray("sampleGaps");
    // The report is there from the start; its end is written at the end.
    var sampler = point.sampler();
    out.put("samplerDied", sampler.isEmpty() ? null : sampler.path("endedEpochMs").isNull());
    if (point.usage().isEmpty()) {
      out.put("sampleCoverage", 0.0);
      return;
    }
    var slice = point.unit("slice");
    var found = Gaps.in(window, slice, point.intervalMs());
    out.set("sampleGaps", Json.mapper().valueToTree(found.gaps()));
    put("sampleCoverage", found.coverage());
    out.put("clockStepMs", slice.size() < 2 ? null : clockStepMs(slice));
    put("databaseCoverage", Gaps.in(window, point.database(), point.intervalMs()).coverage());
    out.set("samplerProblems", sampler.get("problems"));
  }

  /** The cost of sampling, and the machine's other load before and during the point. */
  private void neighbours() {
    put("samplerCores", cores("sampler"));
    put("samplerSessionCores", cores("samplerSessions"));
    // Without a line for the loader, its share of the rest is unknown.
    double others = cores("machine") - cores("slice") - cores("loader") - cores("sampler");
    // The kernel samples the machine's CPU at its ticks, and can count less than the parts used.
    put("othersCores", Math.max(0, others));
    var before = point.sampler().path("neighbours");
    out.set("neighbours", before.isEmpty() ? null : before);
  }

  /** The largest jump of the wall clock against the monotonic one between two samples. */
  private static Long clockStepMs(List<Sample> samples) {
    long largest = 0;
    for (int i = 1; i < samples.size(); i++) {
      var before = samples.get(i - 1);
      var after = samples.get(i);
      long step = after.epochMs() - before.epochMs() - (after.monotonicMs() - before.monotonicMs());
      largest = Math.abs(step) > Math.abs(largest) ? step : largest;
    }
    return largest;
  }

  /** Of the periods in which the cap was enforced, the part that hit it. */
  private double throttledShare() {
    double periods = used("slice", "periods");
    return periods == 0 ? 0 : used("slice", "throttledPeriods") / periods;
  }

  private double pressureShare(String resource) {
    return used("slice", resource + "PressureMicros") / MICROS_PER_SECOND;
  }

  private double used(String unit, String column) {
    return window.rate(point.unit(unit), column);
  }

  private double cores(String unit) {
    return used(unit, "cpuMicros") / MICROS_PER_SECOND;
  }

  private double perMessage(double perSecond) {
    return arrivedPerSec > 0 && !tooFewForCosts ? perSecond / arrivedPerSec : Double.NaN;
  }

  private double amount(String column) {
    var total = window.total(point.database(), column);
    return total.isKnown() ? Math.round(total.amount()) : Double.NaN;
  }

  private double state(List<Sample> samples, String column) {
    return window.max(samples, sample -> sample.value(column));
  }

  private void put(String key, Growth growth) {
    var node = out.putObject(key);
    put(node, "bytesPerHour", Math.rint(growth.bytesPerHour()));
    put(node, "bytes", Math.rint(growth.bytes()));
  }

  private void put(String key, double value) {
    put(out, key, value);
  }

  private static void put(ObjectNode node, String key, double value) {
    if (!Double.isFinite(value)) {
      node.putNull(key);
    } else if (value == Math.rint(value) && Math.abs(value) < Long.MAX_VALUE) {
      node.put(key, (long) value);
    } else {
      node.put(key, rounded(value));
    }
  }

  private static double rounded(double value) {
    return Math.round(value * 10_000) / 10_000.0;
  }

  /** Copies fields unchanged; a missing one becomes null. */
  private void copy(JsonNode from, String... keys) {
    List.of(keys).forEach(key -> out.set(key, from.get(key)));
  }

  private void byUnit(String key, List<String> units, ToDoubleFunction<String> value) {
    var node = out.putObject(key);
    units.forEach(unit -> put(node, unit, value.applyAsDouble(unit)));
  }
}
