package dev.queencell.loader.cloud;

import dev.queencell.loader.options.Home;
import dev.queencell.loader.options.Option;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.run.BrokerToken;
import dev.queencell.loader.run.RunOptions;

/**
 * The command-line options of the load mode {@code work}, in which workers process a queue of jobs.
 */
final class WorkOptions {
  static final Option<String> QUEUE =
      Option.name("queue", "jobs", "prefix of the queue's name, which ends in the -delivery mode");
  static final Option<String> DELIVERY =
      Option.choice("delivery", "the queue's delivery mode", "shared", "ordered", "span");
  static final Option<Integer> WORKERS =
      Option.integer(
          "workers", 20, 1, 100_000, "", "workers per tenant; each takes one job at a time");
  static final Option<Integer> JOB_MS =
      Option.integer("job-ms", 50, 0, 3_600_000, "ms", "simulated processing time per job");
  static final Option<Double> FAIL_SHARE =
      Option.decimal(
          "fail-share", 0, 0, 1, "", "fraction of the jobs that fail on their first attempt");
  static final Option<Integer> STUCK =
      Option.integer(
          "stuck",
          0,
          0,
          100_000,
          "jobs",
          "stuck jobs per tenant, whose leases are renewed until the load ends");
  static final Option<Integer> CONCURRENCY =
      Option.integer(
          "partition-concurrency",
          0,
          0,
          120_000,
          "jobs",
          "maximum leased jobs per partition; 0 = no limit");
  static final Option<Integer> PARTITION_RATE =
      Option.integer(
          "partition-rate", 0, 0, 1_000_000, "jobs/s", "rate limit per partition; 0 = no limit");
  static final Option<Integer> RETRY_DELAY =
      Option.integer(
          "retry-delay",
          100,
          0,
          3_600_000,
          "ms",
          "the queue's delay before a failed job is retried");

  static final OptionSet SET =
      OptionSet.ofMode(
              "work",
              "Simulates a work queue: sends jobs to each tenant's workers at a fixed rate, and"
                  + " verifies every job and every lease.")
          .with(
              Home.HOME,
              BrokerToken.FILE,
              RunOptions.TARGET,
              CloudOptions.URL,
              CloudOptions.TLS_CERT)
          .with(CloudOptions.TENANTS_FILE, CloudOptions.TENANTS.withDefault(1))
          .with(CloudOptions.BROKER_TENANT_HEADER, QUEUE, RunOptions.GROUP, DELIVERY)
          .with(CloudOptions.PARTITIONS, CloudOptions.RATE, RunOptions.RAMP_SEC)
          .with(RunOptions.PUSH_BATCH, RunOptions.MAX_INFLIGHT, RunOptions.PACERS)
          .with(WORKERS, JOB_MS, FAIL_SHARE, STUCK, CONCURRENCY, PARTITION_RATE, RETRY_DELAY)
          .with(RunOptions.POP_WAIT, RunOptions.POP_TIMEOUT, RunOptions.EMPTY_SLEEP)
          .with(RunOptions.PAYLOAD, RunOptions.PAYLOAD_FILL, RunOptions.DURATION)
          .with(RunOptions.DRAIN.withDefault(45), RunOptions.REPORT, RunOptions.TIMEOUT)
          .with(RunOptions.COMPLETED_RETENTION, RunOptions.PENDING_RETENTION)
          .with(
              RunOptions.LEASE_TIME.withDefault(15),
              RunOptions.DEDUP_WINDOW,
              RunOptions.ACK_AND_POP)
          .with(RunOptions.FAIL_ON_VERIFY, RunOptions.OUT, RunOptions.RUN_ID, RunOptions.NOTE);

  private WorkOptions() {}
}
