package dev.queencell.loader.record;

import dev.queencell.cell.rate.HeldRate;
import dev.queencell.loader.account.Column;
import dev.queencell.loader.account.DeliveryVerdict;
import dev.queencell.loader.account.TenantTotals;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.measure.Health;
import dev.queencell.loader.measure.Latencies;
import dev.queencell.loader.measure.Meter;
import dev.queencell.loader.measure.Series;
import dev.queencell.loader.measure.Slices;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.function.IntUnaryOperator;
import org.HdrHistogram.Histogram;
import tools.jackson.databind.node.ObjectNode;

/**
 * The JSON result file (the record) of one load run, {@code RUN-ID.json}. A key without a value is
 * null, and only the parts of other kinds of run are omitted; {@code run-record.schema.json}
 * describes the format. Built by one thread, written once.
 */
public record RunRecord(ObjectNode json) {
  /** The keys of the end-to-end histograms of side A and side B. */
  private static final List<String> SIDE_TAGS = List.of("end-to-end-a", "end-to-end-b");

  /** One side of an alternating run; {@code config} has the options in which the other differs. */
  public record Side(String target, String config) {}

  /** Adds a part that others have described. */
  public void set(String key, Object part) {
    json.set(key, Json.mapper().valueToTree(part));
  }

  /** Adds the verdict and every tenant's totals. */
  public void verdict(DeliveryVerdict verdict, boolean partial, List<TenantTotals> tenants) {
    boolean verified = verdict.kind() != DeliveryVerdict.Kind.UNVERIFIED;
    json.put("verdict", verdict.kind().text()).put("verified", verified).put("partial", partial);
    set("reasons", verdict.reasons());
    set("offenders", verdict.offenders());
    json.put("missing", TenantTotals.sum(tenants, Column.MISSING));
    json.put("duplicate", TenantTotals.sum(tenants, Column.DUPLICATE));
    json.put("extra", TenantTotals.sum(tenants, Column.EXTRA));
    json.put("crossTenant", TenantTotals.sum(tenants, Column.CROSS));
    json.put("orderViolations", TenantTotals.sum(tenants, Column.OUT_OF_ORDER));
    json.put("corrupt", TenantTotals.sum(tenants, Column.CORRUPT));
    json.put("foreign", TenantTotals.sum(tenants, Column.FOREIGN));
    json.put("inFlight", TenantTotals.sum(tenants, Column.IN_FLIGHT));
    boolean known = tenants.stream().allMatch(TenantTotals::backlogKnown);
    json.put("backlog", known ? Long.valueOf(TenantTotals.sum(tenants, Column.BACKLOG)) : null);
    var rows = json.putArray("tenants");
    for (var tenant : tenants) {
      var row = rows.addObject().put("tenant", tenant.tenant()).setAll(tenant.counts().json());
      row.put("backlogKnown", tenant.backlogKnown()).set("causes", tenant.causes().json());
      row.set("offences", Json.mapper().valueToTree(tenant.offences()));
      row.put("verdict", (verified ? DeliveryVerdict.of(tenant) : verdict).kind().text());
    }
    json.putNull("stages");
  }

  /** Adds rates, counts, errors, latencies, and the loader's own health. */
  public void numbers(Meter meter, Health health) {
    json.put("steadySeconds", meter.window.seconds());
    json.put("steadyStartEpochMs", meter.window.epochMs(meter.window.startNanos));
    json.put("steadyEndEpochMs", meter.window.epochMs(meter.window.endNanos()));
    json.put("offeredPerSec", rate(meter, meter.steady.get(Counter.OFFERED)));
    json.put("achievedPushPerSec", rate(meter, meter.achieved.get(Counter.ACCEPTED)));
    json.put("deliveredPerSec", rate(meter, meter.achieved.get(Counter.DELIVERED)));
    json.put("deliveredInSteady", meter.steady.get(Counter.DELIVERED));
    json.set("totals", meter.total.json());
    json.set("steadyTotals", meter.steady.json());
    set("errors", meter.errors());
    json.set("latencyMs", Histograms.percentiles(meter.latencies.steady(Series.END_TO_END)));
    json.set("pushLatencyMs", Histograms.percentiles(meter.latencies.steady(Series.PUSH)));
    json.set(
        "pushFromSendLatencyMs",
        Histograms.percentiles(meter.latencies.steady(Series.PUSH_FROM_SEND)));
    json.set("ackLatencyMs", Histograms.percentiles(meter.latencies.steady(Series.ACK)));
    json.put("latencyIncludesRamp", meter.latencyIncludesRamp);
    json.put("rampMaxLatencyMs", meter.rampMaxLatencyMs());
    json.set("tenantP99Ms", meter.steadyByTenant.p99OverTenants());
    var histograms = json.putObject("histograms");
    for (var series : Series.values()) {
      histograms.put(series.tag(), Histograms.encode(meter.latencies.steady(series)));
    }
    json.put("loaderCores", health.cores()).put("loaderSaturated", health.saturated());
    set("loader", health);
    json.withObjectProperty("loader").put("saturation", health.saturation());
  }

  /**
   * Adds the time slices of a run that alternated between two sides, and each side's histogram.
   *
   * @param sides side A and side B
   * @param sideOf a slice's side by its index, 0 or 1
   */
  public void slices(Meter meter, List<Side> sides, IntUnaryOperator sideOf) {
    var rows =
        json.put("target", sides.getFirst().target + "," + sides.getLast().target)
            .putArray("slices");
    long seconds = meter.slices.seconds();
    var ofSides = SIDE_TAGS.stream().map(_ -> new Histogram(Latencies.SIGNIFICANT_DIGITS)).toList();
    for (var slice : meter.slices.completed()) {
      int side = sideOf.applyAsInt(rows.size());
      var row =
          rows.addObject().put("side", side == 0 ? "a" : "b").put("target", sides.get(side).target);
      row.put("config", sides.get(side).config).put("rateHeld", heldRate(slice).isHeld());
      row.put("startEpochMs", meter.window.epochMs(slice.startNanos())).put("seconds", seconds);
      row.put("deliveredPerSec", (double) slice.latencyMicros().getTotalCount() / seconds);
      row.set("latencyMs", Histograms.percentiles(slice.latencyMicros()));
      ofSides.get(side).add(slice.latencyMicros());
    }
    for (int side = 0; side < ofSides.size(); side++) {
      json.withObject("histograms").put(SIDE_TAGS.get(side), Histograms.encode(ofSides.get(side)));
    }
  }

  private static HeldRate heldRate(Slices.Slice slice) {
    double offered = slice.offered().doubleValue();
    return new HeldRate(
        HeldRate.Load.PACED,
        (double) slice.latencyMicros().getTotalCount() / offered,
        slice.shed().doubleValue() / offered,
        slice.latencyMicros().getValueAtPercentile(99) / 1000.0,
        Double.NaN);
  }

  private static Double rate(Meter meter, long messages) {
    double seconds = meter.window.seconds();
    return seconds <= 0 ? null : Double.valueOf(messages / seconds);
  }
}
