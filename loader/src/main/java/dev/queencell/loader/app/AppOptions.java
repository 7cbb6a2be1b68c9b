package dev.queencell.loader.app;

import dev.queencell.loader.options.Home;
import dev.queencell.loader.options.Option;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.run.BrokerToken;
import dev.queencell.loader.run.RunOptions;

/** The command-line options of the load mode {@code app}, which simulates an order application. */
final class AppOptions {
  static final Option<String> QUEUE =
      Option.name(
          "queue",
          "app-orders",
          "queue of the orders; the invoices' queue has the suffix '-invoices'");
  static final Option<Double> RATE =
      Option.decimal("rate", 200, 0.001, 1e7, "messages/s", "rate of new orders");
  static final Option<Double> SKEW =
      Option.decimal(
          "skew",
          2,
          1,
          20,
          "",
          "skew of the partitions: 1 = none, 3 = a tenth of them get half of the orders");
  static final Option<Integer> AUDITS =
      Option.integer(
          "audits", 2, 0, 50, "groups", "additional consumer groups that read every order");
  static final Option<Integer> CONSUMERS =
      Option.integer("consumers", 4, 1, 10_000, "", "consumers of each group");
  static final Option<Double> FAIL_SHARE =
      Option.decimal(
          "fail-share",
          0.02,
          0,
          1,
          "",
          "fraction of the orders that fail once in shipping and then succeed");
  static final Option<Double> POISON_SHARE =
      Option.decimal(
          "poison-share",
          0.002,
          0,
          1,
          "",
          "fraction of the orders that always fail in shipping (poison messages)");
  static final Option<Integer> RETRY_LIMIT =
      Option.integer(
          "retry-limit",
          3,
          0,
          1000,
          "",
          "the queue's retry limit, after which an order is dead-lettered");
  static final Option<Boolean> TRANSACTIONS =
      Option.flag(
          "transactions",
          true,
          "billing acks orders and pushes their invoices in one transaction; if false, it"
              + " pushes first and then acks");

  static final OptionSet SET =
      OptionSet.ofMode(
              "app",
              "Simulates an application: billing turns orders into invoices, shipping fails"
                  + " some orders once and some always, and audits read all orders. Verifies every"
                  + " group's deliveries.")
          .with(
              Home.HOME,
              BrokerToken.FILE,
              RunOptions.BROKER_URL,
              QUEUE,
              RunOptions.PARTITIONS.withDefault(50))
          .with(RATE, SKEW, AUDITS, CONSUMERS, FAIL_SHARE, POISON_SHARE, RETRY_LIMIT, TRANSACTIONS)
          .with(RunOptions.RAMP_SEC, RunOptions.MAX_INFLIGHT, RunOptions.PACERS)
          .with(RunOptions.POP_BATCH, RunOptions.POP_PARTITIONS, RunOptions.POP_WAIT)
          .with(RunOptions.POP_TIMEOUT, RunOptions.EMPTY_SLEEP, RunOptions.PAYLOAD)
          .with(RunOptions.PAYLOAD_FILL, RunOptions.DURATION, RunOptions.DRAIN, RunOptions.REPORT)
          .with(RunOptions.TIMEOUT, RunOptions.COMPLETED_RETENTION, RunOptions.PENDING_RETENTION)
          .with(RunOptions.LEASE_TIME, RunOptions.FAIL_ON_VERIFY, RunOptions.OUT)
          .with(RunOptions.RUN_ID, RunOptions.NOTE, RunOptions.WHILE_LOCKED);

  private AppOptions() {}
}
