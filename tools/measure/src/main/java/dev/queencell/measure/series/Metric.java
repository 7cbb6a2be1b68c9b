package dev.queencell.measure.series;

import dev.queencell.measure.file.Numbers;
import dev.queencell.measure.point.Point;
import java.util.List;

/**
 * The metrics that a series of benchmark runs reports for each run. Each has a key in the series'
 * files, a source in the run's summary, and a title and decimals for tables.
 */
public enum Metric {
  OFFERED("offeredPerSec", "offered/s", 0),
  DELIVERED("deliveredPerSec", "delivered/s", 0),
  /** A cell's throughput. {@link #DELIVERED} falls towards 0 while the cell works off a backlog. */
  ARRIVED("arrivedPerSec", "delivered/s", 0) {
    @Override
    public double of(Point point) {
      double value = super.of(point);
      return Double.isNaN(value) ? DELIVERED.of(point) : value;
    }
  },
  CELL_CPU("cellCpuMicrosPerMessage", "cell CPU µs/msg", 0),
  BROKER_CPU("brokerCpuMicrosPerMessage", "cpuMicrosPerMessage.broker", "broker CPU µs/msg", 1),
  PG_CPU("pgCpuMicrosPerMessage", "cpuMicrosPerMessage.pg", "pg CPU µs/msg", 1),
  PROXY_CPU("proxyCpuMicrosPerMessage", "cpuMicrosPerMessage.proxy", "proxy CPU µs/msg", 1),
  LOADER_CPU("loaderCpuMicrosPerMessage", "loader CPU µs/msg", 0),
  PROXY_REQUEST_CPU("proxyCpuMicrosPerRequest", "proxy CPU µs/request", 1),
  COMMITS("commitsPerMessage", "commits/msg", 3),
  WAL_BYTES("walBytesPerMessage", "WAL B/msg", 0),
  P50("p50Ms", "latencyMs.p50", "p50 ms", 1),
  P99("p99Ms", "latencyMs.p99", "p99 ms", 1),
  P999("p999Ms", "latencyMs.p999", "p99.9 ms", 1),
  CELL_CORES("cellCores", "cell cores", 2),
  THROTTLED("throttledShare", "throttled %", 1),
  FSYNC("walFsyncMicrosMean", "mean sync µs", 0),
  PUSHED("achievedPushPerSec", "pushed/s", 0),
  LOADER_CORES("loaderCores", "loader cores", 2),
  PROXY_REQUESTS("proxyRequestsPerMessage", "proxy requests/msg", 3),
  P90("p90Ms", "latencyMs.p90", "p90 ms", 1);

  /** The columns of a ladder's table. */
  static final List<Metric> OF_LADDER_TABLE =
      List.of(PUSHED, ARRIVED, P50, P99, CELL_CORES, CELL_CPU, THROTTLED, COMMITS, LOADER_CORES);

  final String key;
  final String title;
  private final String source;
  private final int decimals;

  Metric(String key, String title, int decimals) {
    this(key, key, title, decimals);
  }

  Metric(String key, String source, String title, int decimals) {
    this.key = key;
    this.source = source;
    this.title = title;
    this.decimals = decimals;
  }

  /**
   * The point's value, NaN when it is not known. A point that is known only from its row in a
   * series' document has the value under this metric's own name.
   */
  public double of(Point point) {
    double value = point.number(source);
    return Double.isNaN(value) ? point.number(key) : value;
  }

  /** As a table shows it, in the unit of the title. */
  String text(Point point) {
    double value = of(point);
    return Numbers.rounded(this == THROTTLED ? value * 100 : value, decimals);
  }
}
