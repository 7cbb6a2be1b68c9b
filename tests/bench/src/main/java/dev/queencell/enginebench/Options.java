package dev.queencell.enginebench;

import java.util.HashMap;
import java.util.Map;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command line of one run. */
final class Options {
  private static final int PIPELINE_DEDUP_SECONDS = 300;
  private static final int PARTITIONS_MAX = 10_000_000;

  @Parameters(paramLabel = "WORKLOAD", description = "auto, ack, rotating or pipeline")
  Workload workload;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "messages or events per second (default: the published rate)")
  private Integer ratePerSec;

  @Option(names = "--seconds", paramLabel = "S", description = "measured time (default 60)")
  int seconds = 60;

  @Option(
      names = "--warm-up",
      paramLabel = "S",
      description = "warm-up before the measurement; the rate rises in its first half (default 30)")
  int warmUpSeconds = 30;

  @Option(
      names = "--every",
      paramLabel = "S",
      description = "time between report lines (default 10)")
  int everySeconds = 10;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description =
          "partitions of each queue (default: auto 100, ack 200, rotating 1000000, pipeline 1000)")
  private Integer partitions;

  @Option(
      names = "--payload",
      paramLabel = "KIND",
      description =
          "content of the 256-byte payloads: constant (default), which compresses well, or text, as in the loader")
  Messages.Payload payload = Messages.Payload.CONSTANT;

  @Option(
      names = "--retention",
      paramLabel = "S",
      description = "how long completed messages are kept; 0 for ever (default 60)")
  int retentionSeconds = 60;

  @Option(
      names = "--dedup",
      paramLabel = "S",
      description = "deduplication window; 0 for none (default: pipeline 300, else 0)")
  private Integer dedupSeconds;

  @Option(names = "--max-wal-gb", paramLabel = "N", description = "max_wal_size (default 4)")
  int maxWalGb = 4;

  @Option(names = "--pg", paramLabel = "NAME=VALUE", description = "another PostgreSQL setting")
  Map<String, String> postgres = new HashMap<>();

  @Option(
      names = "--free-disk-gb",
      paramLabel = "N",
      description = "stop when the free disk space falls below this (default 10)")
  int freeDiskGb = 10;

  @Option(
      names = "--full-gc",
      description =
          "run a full GC for each report line, which measures the live heap exactly but pauses the run")
  boolean fullGc;

  int ratePerSec() {
    return ratePerSec == null ? workload.ratePerSec : ratePerSec;
  }

  int partitions() {
    return partitions == null ? workload.partitions : partitions;
  }

  int dedupSeconds() {
    int usual = workload == Workload.PIPELINE ? PIPELINE_DEDUP_SECONDS : 0;
    return dedupSeconds == null ? usual : dedupSeconds;
  }

  /**
   * Checks the ranges.
   *
   * @throws IllegalArgumentException naming the first option that is outside its range
   */
  void check() {
    require("--rate", ratePerSec(), 1, 100_000_000);
    require("--seconds", seconds, 1, 86_400);
    require("--warm-up", warmUpSeconds, 0, 3_600);
    require("--every", everySeconds, 1, 3_600);
    require("--partitions", partitions(), 1, PARTITIONS_MAX);
    require("--retention", retentionSeconds, 0, 86_400);
    require("--dedup", dedupSeconds(), 0, 86_400);
    require("--max-wal-gb", maxWalGb, 1, 1_024);
    require("--free-disk-gb", freeDiskGb, 0, 1_000_000);
  }

  private static void require(String option, int value, int min, int max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          "%s is %d; it takes %d to %d".formatted(option, value, min, max));
    }
  }
}
