package dev.queencell.loader.throughput;

import dev.queencell.loader.options.Home;
import dev.queencell.loader.options.Option;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.run.BrokerToken;
import dev.queencell.loader.run.RunOptions;

/** The command-line options of the load modes that use a single queue. */
final class ThroughputOptions {
  static final Option<Integer> PRODUCERS =
      Option.integer("producers", 300, 1, 100_000, "", "producers, each with one push at a time");
  static final Option<Integer> CONSUMERS =
      Option.integer("consumers", 150, 0, 100_000, "", "consumers, each with one pop at a time");
  static final Option<Boolean> POP_WILDCARD =
      Option.flag(
          "pop-wildcard",
          true,
          "pop from any partition; if false, each consumer pops its share of the partitions"
              + " by name");
  static final Option<Double> RATE =
      Option.decimal("rate", 1000, 0.001, 1e8, "messages/s", "rate at which messages are pushed");
  static final Option<Integer> ACTIVE_PARTITIONS =
      Option.integer(
          "active-partitions",
          0,
          0,
          1_000_000,
          "",
          "partitions that receive pushes in one second; each second uses the next ones; 0 = all");
  static final Option<Integer> MESSAGES =
      Option.integer(
          "messages",
          10_000,
          0,
          Integer.MAX_VALUE,
          "messages",
          "stop after this many messages, rounded up to whole pushes; 0 = stop after -duration");

  private static final Option<Integer> ENDLESS_DURATION =
      Option.integer(
          "duration",
          0,
          0,
          RunOptions.YEAR_SECONDS,
          "s",
          "length of the load, the ramp included; 0 = until interrupted");
  private static final Option<Integer> RETRIES_OF_ALL =
      Option.integer("retries", 2, 0, 100, "", "retries of a failed push or ack");
  private static final Option<Integer> RACING_CONSUMERS =
      Option.integer("consumers", 4, 1, 10_000, "", "consumers that compete for the partitions");

  static final OptionSet MAX =
      ofBoth(
              "max",
              "Pushes to one queue and pops from it as fast as the broker responds (closed"
                  + " loop). Counts messages without verifying them.")
          .with(PRODUCERS, RETRIES_OF_ALL);

  static final OptionSet OPENLOOP =
      ofBoth(
              "openloop",
              "Pushes to one queue at a fixed rate, regardless of the broker's speed (open loop), and"
                  + " drains it with closed-loop consumers.")
          .with(RATE, RunOptions.MAX_INFLIGHT.withDefault(20_000), RunOptions.PACERS)
          .with(RunOptions.RAMP_SEC, ACTIVE_PARTITIONS, RunOptions.VERIFY.withDefault(false))
          .with(RunOptions.FAIL_ON_VERIFY, RunOptions.FAULT, RunOptions.SEND)
          .with(RunOptions.WHILE_LOCKED);

  static final OptionSet ORDER =
      OptionSet.ofMode(
              "order",
              "One producer pushes sequentially while many consumers pop and ack. Checks order,"
                  + " loss, duplicates and batching.")
          .with(
              Home.HOME,
              BrokerToken.FILE,
              RunOptions.BROKER_URL,
              RunOptions.QUEUE.withDefault("orderq"))
          .with(RunOptions.GROUP.withDefault("order"), RunOptions.PARTITIONS.withDefault(10))
          .with(MESSAGES, RunOptions.DURATION.withDefault(600), RunOptions.PUSH_BATCH)
          .with(RACING_CONSUMERS, RunOptions.POP_BATCH, RunOptions.POP_PARTITIONS)
          .with(RunOptions.POP_WAIT, RunOptions.POP_TIMEOUT, RunOptions.EMPTY_SLEEP)
          .with(RunOptions.PAYLOAD, RunOptions.PAYLOAD_FILL, RunOptions.DRAIN.withDefault(60))
          .with(RunOptions.REPORT, RunOptions.TIMEOUT, RunOptions.RETRIES)
          .with(RunOptions.COMPLETED_RETENTION, RunOptions.PENDING_RETENTION)
          .with(RunOptions.LEASE_TIME, RunOptions.DEDUP_WINDOW, RunOptions.FAIL_ON_VERIFY)
          .with(RunOptions.FAULT, RunOptions.OUT, RunOptions.RUN_ID, RunOptions.NOTE)
          .with(RunOptions.WHILE_LOCKED);

  private ThroughputOptions() {}

  /** The options that {@code max} and {@code openloop} have in common. */
  private static OptionSet ofBoth(String mode, String summary) {
    return OptionSet.ofMode(mode, summary)
        .with(
            Home.HOME,
            BrokerToken.FILE,
            RunOptions.BROKER_URL,
            RunOptions.QUEUE.withDefault("benchq"))
        .with(RunOptions.PARTITIONS, CONSUMERS, RunOptions.PUSH_BATCH.withDefault(10))
        .with(RunOptions.POP_BATCH.withDefault(200), POP_WILDCARD, RunOptions.POP_PARTITIONS)
        .with(RunOptions.POP_WAIT.withDefault(false), RunOptions.POP_TIMEOUT.withDefault(2000))
        .with(RunOptions.PAYLOAD, RunOptions.PAYLOAD_FILL, ENDLESS_DURATION, RunOptions.DRAIN)
        .with(RunOptions.IDLE_CONNS.withDefault(512), RunOptions.REPORT)
        .with(RunOptions.COMPLETED_RETENTION, RunOptions.PENDING_RETENTION.withDefault(0))
        .with(RunOptions.DEDUP_WINDOW, RunOptions.LEASE_TIME, RunOptions.TIMEOUT)
        .with(RunOptions.EMPTY_SLEEP.withDefault(2), RunOptions.MANUAL_ACK, RunOptions.ACK_ASYNC)
        .with(RunOptions.ACK_INFLIGHT, RunOptions.ACK_PER_PARTITION)
        .with(RunOptions.OUT, RunOptions.RUN_ID, RunOptions.NOTE);
  }
}
