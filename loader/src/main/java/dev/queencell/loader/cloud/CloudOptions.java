package dev.queencell.loader.cloud;

import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.Home;
import dev.queencell.loader.options.Option;
import dev.queencell.loader.options.OptionSet;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.run.BrokerToken;
import dev.queencell.loader.run.RunOptions;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The command-line options of the load mode {@code cloud}, in which many tenants push and consume.
 */
final class CloudOptions {
  static final Option<String> URL =
      Option.text(
          "url",
          null,
          "https?://.+",
          "http://HOST:PORT or https://HOST:PORT",
          "the URL of the proxy or broker (default: from cell.env, else http://127.0.0.1:6711 for proxy,"
              + " :6632 for broker)");
  static final Option<String> TLS_CERT =
      Option.any(
          "tls-cert",
          "a PEM file",
          "the proxy's certificate or its CA's (default: from cell.env, else the JDK's"
              + " trust store)");
  static final Option<String> TENANTS_FILE =
      Option.any(
          "tenants-file",
          "a file",
          "the file that -mode provision wrote (default: tenants.json in the cell's home,"
              + " else in the working directory)");
  static final Option<Integer> TENANTS =
      Option.integer(
          "tenants", 0, 0, 100_000, "", "how many of the file's tenants to use; 0 = all");
  static final Option<Boolean> BROKER_TENANT_HEADER =
      Option.flag("broker-tenant-header", true, "send x-queen-tenant when the target is a broker");
  static final Option<Boolean> SHARED_QUEUE =
      Option.flag(
          "shared-queue",
          true,
          "all tenants use the same queue name; if false, each appends its number");
  static final Option<Integer> PARTITIONS =
      Option.integer("partitions", 1, 1, 1_000_000, "", "partitions per tenant");
  static final Option<Double> PER_TENANT_RATE =
      Option.decimal(
          "per-tenant-rate", 0, 0, 1e7, "messages/s", "rate per active tenant; 0 = use -rate");
  static final Option<Double> RATE =
      Option.decimal("rate", 100, 0.001, 1e7, "messages/s", "total rate of all tenants")
          .unless(PER_TENANT_RATE);
  static final Option<Integer> PRODUCERS =
      Option.integer(
          "producers-per-tenant", 1, 1, 10_000, "", "producers that share a tenant's partitions");
  static final Option<Integer> SENDERS =
      Option.integer(
              "senders",
              0,
              0,
              100_000,
              "threads",
              "with -send, the total number of threads that call the library's send in a closed loop;"
                  + " the consumers are then threads of the library's worker; 0 = send at -rate")
          .onlyWith(RunOptions.SEND);
  static final Option<Integer> CONSUMERS =
      Option.integer("consumers-per-tenant", 1, 0, 10_000, "", "consumers of each tenant");
  static final Option<Double> ACTIVE_FRACTION =
      Option.decimal("active-fraction", 1, 0.0001, 1, "", "fraction of the tenants that produce");
  static final Option<Integer> ACTIVE_TENANTS =
      Option.integer(
          "active-tenants", 0, 0, 100_000, "", "tenants that produce; 0 = use -active-fraction");
  static final Option<Integer> BUSY_TENANTS =
      Option.integer(
          "busy-tenants",
          0,
          0,
          100_000,
          "",
          "how many of the producing tenants send at -busy-rate");
  static final Option<Double> BUSY_RATE =
      Option.decimal("busy-rate", 10, 0.001, 1e7, "messages/s", "rate per busy tenant")
          .onlyWith(BUSY_TENANTS);
  static final Option<Boolean> STAGGER =
      Option.flag(
          "stagger",
          false,
          "tenants connect one after the other in the first half of the ramp, and their long polls end at different times");
  static final Option<Double> RECONNECT_FRACTION =
      Option.decimal(
          "reconnect-fraction",
          0,
          0,
          1,
          "",
          "with -crowd, the fraction of tenants that open a new connection for each push");
  static final Option<Double> PAUSE_FRACTION =
      Option.decimal(
          "pause-fraction",
          0,
          0,
          1,
          "",
          "with -crowd, the fraction of tenants that alternately send and pause, for -pause-sec each");
  static final Option<Integer> PAUSE_SEC =
      Option.integer("pause-sec", 10, 1, RunOptions.DAY_SECONDS, "s", "length of a tenant's pause")
          .onlyWith(PAUSE_FRACTION);
  static final Option<Double> NEW_PARTITION_FRACTION =
      Option.decimal(
          "new-partition-fraction",
          0,
          0,
          1,
          "",
          "with -crowd, the fraction of tenants that send each push to a new partition");
  static final Option<Integer> MIN_POP_WAIT =
      Option.integer(
          "min-pop-wait",
          0,
          0,
          60_000,
          "ms",
          "the queue's minimum wait for a pop to fill its batch");
  static final Option<Boolean> SKIP_CONFIGURE =
      Option.flag("skip-configure", false, "leave the queues' options as they are");
  static final Option<Integer> CALLS_PER_TENANT =
      Option.integer(
          "calls-per-tenant",
          0,
          0,
          1_000,
          "",
          "receive messages through a webhook (a target) on loopback, with this many concurrent calls; 0 = use consumers");
  static final Option<Integer> CALL_MS =
      Option.integer("call-ms", 0, 0, 60_000, "ms", "how long the webhook takes to respond")
          .onlyWith(CALLS_PER_TENANT);
  static final Option<String> CALL_DELIVERY =
      Option.choice(
              "call-delivery",
              "the delivery mode of a queue with a webhook; with shared, the order is not verified",
              "ordered",
              "shared")
          .onlyWith(CALLS_PER_TENANT);

  static final Option<String> DELIVERY =
      Option.choice(
              "delivery",
              "the queue's delivery mode, which is appended to the queue's name unless it is span;"
                  + " jobs is for -senders, which then send without a partition",
              "span",
              "shared",
              "ordered",
              "jobs")
          .unless(CALLS_PER_TENANT);

  /**
   * What two sides may differ in. The rest belongs to the whole run, or costs as much during the
   * other side's slices, as consumers do that poll without waiting.
   */
  private static final List<Option<?>> OF_A_SIDE =
      List.of(
          RunOptions.TARGET,
          RunOptions.PUSH_BATCH,
          RunOptions.SEND,
          RunOptions.MAX_INFLIGHT,
          RunOptions.PAYLOAD,
          RunOptions.PAYLOAD_FILL,
          RunOptions.DEDUP_WINDOW,
          DELIVERY,
          PARTITIONS,
          PRODUCERS,
          CONSUMERS,
          RunOptions.POP_BATCH,
          RunOptions.POP_PARTITIONS,
          MIN_POP_WAIT,
          RunOptions.AUTO_ACK,
          RunOptions.ACK_AND_POP,
          RunOptions.LEASE_TIME);

  static final Option<Option.Nested> SIDE_A = side("a");
  static final Option<Option.Nested> SIDE_B = side("b");

  static final OptionSet SET =
      OptionSet.ofMode(
              "cloud",
              "Sends many tenants' messages to a proxy or a broker at a fixed rate, consumes them,"
                  + " and verifies the delivery of each one.")
          .with(
              Home.HOME,
              BrokerToken.FILE,
              RunOptions.TARGET,
              URL,
              TENANTS_FILE,
              TENANTS,
              BROKER_TENANT_HEADER)
          .with(TLS_CERT, SHARED_QUEUE, RunOptions.QUEUE, RunOptions.GROUP, PARTITIONS)
          .with(RATE, PER_TENANT_RATE, RunOptions.RAMP_SEC, RunOptions.PUSH_BATCH, PRODUCERS)
          .with(RunOptions.MAX_INFLIGHT, RunOptions.PACERS, CONSUMERS, RunOptions.POP_BATCH)
          .with(RunOptions.POP_WAIT, RunOptions.POP_TIMEOUT, RunOptions.POP_PARTITIONS)
          .with(ACTIVE_FRACTION, RunOptions.AUTO_ACK, RunOptions.EMPTY_SLEEP)
          .with(RunOptions.PAYLOAD, RunOptions.PAYLOAD_FILL, RunOptions.DURATION, RunOptions.DRAIN)
          .with(RunOptions.REPORT, RunOptions.TIMEOUT, RunOptions.IDLE_CONNS)
          .with(RunOptions.RETRY429_ATTEMPTS, RunOptions.RETRIES, RunOptions.COMPLETED_RETENTION)
          .with(RunOptions.PENDING_RETENTION, RunOptions.LEASE_TIME, RunOptions.DEDUP_WINDOW)
          .with(MIN_POP_WAIT, SKIP_CONFIGURE, RunOptions.VERIFY, RunOptions.FAIL_ON_VERIFY)
          .with(RunOptions.FAULT, RunOptions.FAULT_TENANT, RunOptions.OUT, RunOptions.RUN_ID)
          .with(RunOptions.NOTE, RunOptions.SEND, ACTIVE_TENANTS, BUSY_TENANTS, BUSY_RATE, STAGGER)
          .with(RunOptions.ACK_AND_POP, RunOptions.CROWD, RECONNECT_FRACTION, PAUSE_FRACTION)
          .with(PAUSE_SEC, NEW_PARTITION_FRACTION, RunOptions.WHILE_LOCKED)
          .with(RunOptions.SIDES, RunOptions.SLICE_SEC, RunOptions.SEED)
          .with(CALLS_PER_TENANT, CALL_MS, CALL_DELIVERY, DELIVERY, SIDE_A, SIDE_B, SENDERS);

  private CloudOptions() {}

  private static Option<Option.Nested> side(String name) {
    var text =
        "options that apply only to side %s, with -sides".formatted(name.toUpperCase(Locale.ROOT));
    return new Option<>(
        "side-" + name,
        new Option.Nested(""),
        "any of " + namesOfASide(),
        text,
        Option.Nested::new,
        side -> ofSide(side.line()) != null);
  }

  private static String namesOfASide() {
    return OF_A_SIDE.stream().map(Option::toString).collect(Collectors.joining(" "));
  }

  /**
   * Parses the options of one side.
   *
   * @throws BadOptionException for an option in which sides can't differ, or a wrong value
   */
  static Options ofSide(String line) {
    var words = line.isBlank() ? new String[0] : line.strip().split("\\s+", -1);
    for (var word : words) {
      var name = word.replaceFirst("^--?([a-z][^=]*).*", "$1");
      if (!name.equals(word) && OF_A_SIDE.stream().noneMatch(one -> one.name().equals(name))) {
        throw new BadOptionException(
            "alternating sides can't differ in -%s; they can in %s"
                .formatted(name, namesOfASide()));
      }
    }
    return new OptionSet("a side", "", OF_A_SIDE).parse(words);
  }
}
