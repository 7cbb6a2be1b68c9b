package dev.queencell.loader.measure;

import dev.queencell.platform.Json;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.HdrHistogram.PackedHistogram;
import tools.jackson.databind.node.ObjectNode;

/**
 * The end-to-end latencies of each tenant. The p99 over all messages can hide a few tenants whose
 * every message is late. Thread-safe.
 */
public final class TenantLatencies {
  private static final int SIGNIFICANT_DIGITS = 2;

  /** Packed histograms take memory only for the values that occur, so thousands of them fit. */
  private final Map<Integer, PackedHistogram> byTenant = new ConcurrentHashMap<>();

  public void record(int tenant, long nanos) {
    var histogram = byTenant.computeIfAbsent(tenant, _ -> new PackedHistogram(SIGNIFICANT_DIGITS));
    synchronized (histogram) {
      histogram.recordValue(Math.max(0, nanos / 1000));
    }
  }

  /**
   * How the p99 of a tenant is distributed over the tenants, in ms. Call it after the last {@link
   * #record}; returns null when no tenant received a message.
   */
  public ObjectNode p99OverTenants() {
    var sorted =
        byTenant.values().stream()
            .mapToDouble(histogram -> histogram.getValueAtPercentile(99) / 1000.0)
            .sorted()
            .toArray();
    if (sorted.length == 0) {
      return null;
    }
    return Json.object()
        .put("tenants", sorted.length)
        .put("p50", sorted[(sorted.length - 1) / 2])
        .put("p99", sorted[Math.ceilDiv(sorted.length * 99, 100) - 1])
        .put("max", sorted[sorted.length - 1]);
  }
}
