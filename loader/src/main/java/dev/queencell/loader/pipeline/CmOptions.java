package dev.queencell.loader.pipeline;

import dev.queencell.loader.options.Home;
import dev.queencell.loader.options.Option;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.run.BrokerToken;
import dev.queencell.loader.run.RunOptions;

/**
 * The command-line options of the load mode {@code cm}, which simulates a hotel channel manager.
 */
final class CmOptions {
  static final Option<Integer> PROPERTIES =
      Option.integer(
          "properties",
          1000,
          1,
          1_000_000,
          "",
          "hotel properties; each is one partition of every queue");
  static final Option<Double> RATE_EVENTS =
      Option.decimal(
          "rate-events", 100, 0.001, 1e7, "events/s", "total rate of the pipeline's two flows");
  static final Option<String> LOGDIR =
      Option.any(
          "logdir",
          "a directory",
          "the directory for produced.meta and the stages' logs (default: RUN-ID-logs in -out)");
  static final Option<Boolean> VERIFY_ONLY =
      Option.flag("verify-only", false, "send no load, only verify the logs in -logdir");
  static final Option<Boolean> WARMUP =
      Option.flag(
          "warmup",
          true,
          "send each property's first event (sequence 0) through both flows before the load starts");
  static final Option<Boolean> FINAL_TARGETED =
      Option.flag(
          "final-targeted",
          true,
          "the final stages have one consumer per property, which pops its partition by name; if"
              + " false, -workers consumers pop from any partition");
  static final Option<Boolean> INTERMEDIATE_TARGETED =
      Option.flag(
          "intermediate-targeted",
          true,
          "like -final-targeted, for the stages that push to the next queue");
  static final Option<Integer> WORKERS =
      Option.integer(
          "workers", 64, 1, 100_000, "", "consumers of each stage that pops from any partition");
  static final Option<Boolean> GATHER =
      Option.flag(
          "gather",
          false,
          "each of the -workers processes all properties of a pop concurrently, and then sends one push and one ack");
  static final Option<Integer> WORK_MIN_MS =
      Option.integer(
          "work-min-ms", 10, 0, 600_000, "ms", "minimum processing time of a property's batch");
  static final Option<Integer> WORK_MAX_MS =
      Option.integer(
          "work-max-ms", 30, 0, 600_000, "ms", "maximum processing time of a property's batch");
  static final Option<Integer> OTA_GROUPS =
      Option.integer("ota-groups", 5, 1, 100, "", "consumer groups on each flow's last queue");

  static final OptionSet SET =
      OptionSet.ofMode(
              "cm",
              "Simulates a hotel channel manager: events of many properties enter two queues,"
                  + " are processed and pushed to two more, and are read there by several groups."
                  + " Verifies the order of each property's events at every stage.")
          .with(Home.HOME, BrokerToken.FILE, RunOptions.BROKER_URL, PROPERTIES, RATE_EVENTS)
          .with(RunOptions.RAMP_SEC.withDefault(15), RunOptions.DURATION.withDefault(600))
          .with(RunOptions.MAX_INFLIGHT.withDefault(20_000), RunOptions.PACERS)
          .with(RunOptions.POP_BATCH, RunOptions.POP_PARTITIONS.withDefault(10))
          .with(RunOptions.POP_WAIT, RunOptions.POP_TIMEOUT, RunOptions.EMPTY_SLEEP)
          .with(RunOptions.DEDUP_WINDOW.withDefault(300), RunOptions.COMPLETED_RETENTION)
          .with(RunOptions.LEASE_TIME.withDefault(60), LOGDIR, VERIFY_ONLY, WARMUP)
          .with(FINAL_TARGETED, INTERMEDIATE_TARGETED, WORKERS, WORK_MIN_MS, WORK_MAX_MS)
          .with(OTA_GROUPS, RunOptions.DRAIN.withDefault(30), RunOptions.REPORT)
          .with(RunOptions.TIMEOUT, RunOptions.FAIL_ON_VERIFY, RunOptions.OUT, RunOptions.RUN_ID)
          .with(RunOptions.NOTE, GATHER, RunOptions.WHILE_LOCKED);

  private CmOptions() {}
}
