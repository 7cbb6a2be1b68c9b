package dev.queencell.measure.series;

import dev.queencell.measure.file.Numbers;
import java.util.Optional;

/**
 * The result of a capacity test through the proxy or at the broker: how many tenants a queue
 * installation can host for a year, and the first limit that they hit.
 *
 * @param costs empty until a step has passed, and in a quick test, which forecasts no year
 */
record CapacityResult(TenantLadder ladder, Optional<TenantCosts> costs) {
  /** Empty when no step has passed. */
  Optional<Integer> tenants() {
    return costs.map(TenantCosts::tenants).or(() -> ladder.fit().map(TenantLadder.Step::tenants));
  }

  /** Empty when the highest step passed and the disk holds its tenants. */
  Optional<String> limitedBy() {
    return boundByDisk().isPresent() ? Optional.of("the disk") : ladder.limit().map(this::cause);
  }

  /** The result in one sentence. */
  String text() {
    var way = ladder.target().equals("proxy") ? "through the proxy" : "straight at the broker";
    if (ladder.steps().isEmpty()) {
      return "No step was measured %s.".formatted(way);
    }
    if (ladder.fit().isEmpty()) {
      return "No step passed %s, %s.".formatted(way, why());
    }
    int tenants = tenants().orElseThrow();
    boolean isFinal = ladder.next().isEmpty() || boundByDisk().isPresent();
    return "%,d tenants of the plan %s fit %s%s, %,d of them sending, at a p99 of %s%s ms, %s."
        .formatted(
            tenants,
            ladder.plan().tenantPlan(),
            ladder.plan().quick() ? way + tls() : "for a year " + way,
            isFinal ? "" : " so far",
            tenants == 0 ? 0 : ladder.plan().mix().of(tenants).producing(),
            boundByDisk().isPresent() ? "at most " : "",
            Numbers.rounded(Metric.P99.of(ladder.fit().get().point()), 0),
            why());
  }

  /** The gap between the steps that enclose the result; empty when no step has passed. */
  Optional<String> precision() {
    return ladder
        .fit()
        .map(fit ->
            "Precision at the %s: %,d fit, %s."
                .formatted(ladder.target(), fit.tenants(), gapAbove(fit.tenants())));
  }

  private String gapAbove(int low) {
    if (ladder.limit().isEmpty()) {
      return "and no higher step failed: this is only a lower bound";
    }
    int high = ladder.limit().get().tenants();
    var tries = ladder.repeated().contains(high) ? "twice" : "once";
    return "%,d don't (failed %s): within %d%%"
        .formatted(high, tries, Math.ceilDiv(100 * (high - low), low));
  }

  private String tls() {
    return ladder.fit().orElseThrow().point().text("tls").isEmpty() ? " without TLS" : " with TLS";
  }

  private Optional<TenantCosts> boundByDisk() {
    return costs.filter(TenantCosts::isBoundByDisk);
  }

  private String why() {
    var full = boundByDisk().map(known -> CapacityText.size(known.setting().freeDiskBytes()));
    if (full.isPresent()) {
      return "limited by the disk (%s)".formatted(full.get());
    }
    var measured =
        ladder
            .limit()
            .map(step ->
                "limited by %s (at %,d: %s)".formatted(cause(step), step.tenants(), step.failure()))
            .orElse("and no more were tried");
    return costs
        .filter(known -> known.setting().freeDiskBytes() == null)
        .map(known -> ", given a disk of " + CapacityText.size(known.diskBytesAfterYear()))
        .map(measured::concat)
        .orElse(measured);
  }

  /** A proxy without connections refuses or drops requests, which the step alone does not show. */
  private String cause(TenantLadder.Step failed) {
    return costs
        .filter(
            _ -> ladder.target().equals("proxy") && !failed.cause().equals(TenantLadder.CPU_CAP))
        .flatMap(TenantCosts::byConnections)
        .filter(bound -> bound.tenants() < failed.tenants())
        .map(TenantCosts.Bound::name)
        .orElse(failed.cause());
  }
}
