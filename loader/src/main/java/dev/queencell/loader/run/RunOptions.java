package dev.queencell.loader.run;

import dev.queencell.loader.fault.Fault;
import dev.queencell.loader.fault.FaultPlan;
import dev.queencell.loader.fault.Judge;
import dev.queencell.loader.measure.Slices;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.Option;
import dev.queencell.loader.options.Options;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** The command-line options that several load modes share, with the same meaning in each. */
public final class RunOptions {
  public static final int DAY_SECONDS = 86_400;
  public static final int YEAR_SECONDS = 365 * DAY_SECONDS;

  private static final int PAYLOAD_MAX_BYTES = 1 << 20;
  private static final int WARMED_UP_SECONDS_MIN = 5;

  public static final Option<String> SIDES =
      Option.text(
          "sides",
          null,
          "(proxy|broker),(proxy|broker)",
          "two targets, such as proxy,broker",
          "alternate between two targets in time slices, instead of loading -target");
  public static final Option<String> TARGET =
      Option.choice("target", "the service that receives the load", "proxy", "broker")
          .unless(SIDES);
  public static final Option<Integer> SEED =
      Option.integer(
          "seed",
          0,
          0,
          Integer.MAX_VALUE,
          "",
          "decides which side comes first in each round, with -sides; 0 = a random seed");
  public static final Option<Integer> SLICE_SEC =
      Option.integer("slice-sec", 4, 1, 3600, "s", "length of a time slice, with -sides")
          .onlyWith(SIDES);
  public static final Option<String> BROKER_URL =
      Option.url("url", "the broker's URL (default: from cell.env, else http://127.0.0.1:6632)");
  public static final Option<String> QUEUE = Option.name("queue", "orders", "queue name");
  public static final Option<String> GROUP = Option.name("group", "workers", "consumer group");
  public static final Option<Integer> PARTITIONS =
      Option.integer("partitions", 100, 1, 1_000_000, "", "partitions of the queue");
  public static final Option<Integer> RAMP_SEC =
      Option.integer(
          "ramp-sec",
          0,
          0,
          DAY_SECONDS,
          "s",
          "length of the ramp-up at the start of -duration, in which the rate rises linearly");
  public static final Option<Boolean> CROWD =
      Option.flag(
          "crowd",
          false,
          "tenants arrive during the ramp, each with its own connections and full TLS handshakes;"
              + " latencies include the ramp");
  public static final Option<Integer> PUSH_BATCH =
      Option.integer(
          "push-batch", 1, 1, 10_000, "messages", "messages per push, all to one partition");
  public static final Option<Boolean> SEND =
      Option.flag(
          "send",
          false,
          "send single messages through the Java library's producer, which batches and retries");
  public static final Option<Integer> MAX_INFLIGHT =
      Option.integer(
          "max-inflight",
          4096,
          1,
          1_000_000,
          "requests",
          "maximum pushes in flight; further pushes are shed (counted, not sent)");
  public static final Option<Integer> PACERS =
      Option.integer(
          "pacers",
          0,
          0,
          64,
          "threads",
          "threads that schedule the pushes; 0 = chosen from the rate");
  public static final Option<Integer> POP_BATCH =
      Option.integer("pop-batch", 100, 1, 100_000, "messages", "maximum messages per pop");
  public static final Option<Boolean> POP_WAIT = Option.flag("pop-wait", true, "use long polls");
  public static final Option<Integer> POP_TIMEOUT =
      Option.integer("pop-timeout", 5000, 1, 600_000, "ms", "timeout of a long poll")
          .onlyWith(POP_WAIT);
  public static final Option<Integer> POP_PARTITIONS =
      Option.integer(
          "pop-partitions", 1, 0, 100_000, "", "maximum partitions per pop; 0 = no limit");
  public static final Option<Boolean> AUTO_ACK =
      Option.flag(
          "auto-ack",
          false,
          "the broker acks messages as it delivers them (at most once), so a lost response loses them");
  public static final Option<Boolean> MANUAL_ACK =
      Option.flag(
          "manual-ack",
          false,
          "lease messages and ack them explicitly; if false, pops use auto-ack");
  public static final Option<Boolean> ACK_ASYNC =
      Option.flag("ack-async", false, "consumers keep popping while their acks are in flight");
  public static final Option<Boolean> ACK_PER_PARTITION =
      Option.flag(
              "ack-per-partition",
              false,
              "ack only the last message of each partition in a pop, as the Java worker does")
          .onlyWith(MANUAL_ACK);
  public static final Option<Boolean> ACK_AND_POP =
      Option.flag("ack-and-pop", false, "send acks in the request of the next pop");
  public static final Option<Integer> ACK_INFLIGHT =
      Option.integer(
              "ack-inflight",
              256,
              1,
              100_000,
              "requests",
              "maximum acks in flight per consumer, with -ack-async")
          .onlyWith(ACK_ASYNC);
  public static final Option<Integer> EMPTY_SLEEP =
      Option.integer(
              "empty-sleep", 5, 0, 60_000, "ms", "delay after an empty pop, with -pop-wait=false")
          .unless(POP_WAIT);
  public static final Option<Integer> PAYLOAD =
      Option.integer(
          "payload",
          256,
          1,
          PAYLOAD_MAX_BYTES,
          "bytes",
          "payload size; the loader's tracking fields take about 110 bytes");
  public static final Option<String> PAYLOAD_FILL =
      Option.choice(
          "payload-fill",
          "the payloads' content; text compresses 3:1, while random shrinks by less than a fifth, like encrypted data",
          "text",
          "constant",
          "random");
  public static final Option<Integer> DURATION =
      Option.integer("duration", 60, 1, YEAR_SECONDS, "s", "length of the load, the ramp included");
  public static final Option<String> WHILE_LOCKED =
      Option.any(
          "while-locked",
          "a file",
          "end the load before -duration when another program releases its fcntl lock on this file");
  public static final Option<Integer> DRAIN =
      Option.integer(
          "drain",
          15,
          0,
          DAY_SECONDS,
          "s",
          "maximum wait after the load for accepted messages to be delivered");
  public static final Option<Integer> REPORT =
      Option.integer("report", 5, 1, 3600, "s", "time between report lines");
  public static final Option<Integer> TIMEOUT =
      Option.integer("timeout", 30_000, 1, 600_000, "ms", "response timeout");
  public static final Option<Integer> COMPLETED_RETENTION =
      Option.integer(
          "completed-retention",
          300,
          0,
          YEAR_SECONDS,
          "s",
          "the queue's retention of completed messages; 0 = for ever");
  public static final Option<Integer> PENDING_RETENTION =
      Option.integer(
          "pending-retention",
          3600,
          0,
          YEAR_SECONDS,
          "s",
          "the queue's retention of pending messages; 0 = for ever");
  public static final Option<Integer> LEASE_TIME =
      Option.integer("lease-time", 30, 1, DAY_SECONDS, "s", "the queue's lease time");
  public static final Option<Integer> DEDUP_WINDOW =
      Option.integer(
          "dedup-window",
          0,
          0,
          YEAR_SECONDS,
          "s",
          "the queue's deduplication window; above 0, messages carry transaction ids");
  public static final Option<Integer> IDLE_CONNS =
      Option.integer("idle-conns", 0, 0, 1_000_000, "", "maximum idle connections; 0 = no limit");
  public static final Option<Integer> RETRY429_ATTEMPTS =
      Option.integer(
          "retry429-attempts", 1, 1, 100, "", "attempts of a push that is refused with 429");
  public static final Option<Integer> RETRIES =
      Option.integer("retries", 0, 0, 100, "", "retries of a failed ack");
  public static final Option<Boolean> VERIFY =
      Option.flag(
          "verify", true, "verify the delivery of every message; if false, only count messages");
  public static final Option<Boolean> FAIL_ON_VERIFY =
      Option.flag("fail-on-verify", true, "exit with 3 when the verdict is FAIL").onlyWith(VERIFY);
  public static final Option<FaultPlan> FAULT =
      new Option<>(
          "fault",
          FaultPlan.NONE,
          "none, or a list such as dup-push=N,lose-msg=N,drop-ack=N,swap=N,cross=N",
          "injects delivery errors, to test that verification detects them",
          FaultPlan::parse,
          _ -> true);
  public static final Option<Integer> FAULT_TENANT =
      Option.integer(
              "fault-tenant",
              Judge.ANY_TENANT,
              Judge.ANY_TENANT,
              100_000,
              "",
              "number of the tenant whose messages -fault affects; -1 = any")
          .onlyWith(FAULT);
  public static final Option<String> OUT =
      Option.text("out", ".", ".+", "a directory", "output directory");
  public static final Option<String> RUN_ID =
      Option.name("run-id", null, "base name of the output files (default: MODE-UNIXTIME)");
  public static final Option<String> NOTE =
      Option.text(
          "note", "", "(?s).{0,1000}", "up to 1000 characters", "a comment to store in the record");

  private RunOptions() {}

  /** Length of the load; a year where it has no end. */
  public static int seconds(Options options) {
    int seconds = options.get(DURATION);
    return seconds == 0 ? YEAR_SECONDS : seconds;
  }

  /** The targets of a run that alternates between two sides; empty for any other run. */
  public static List<String> sides(Options options) {
    var sides = options.get(SIDES, "");
    return sides.isEmpty() ? List.of() : List.of(sides.split(",", -1));
  }

  /** Gives a run with sides a random seed unless it has one, so that its record can repeat it. */
  static Options withSeed(Options options) {
    return options.get(SEED, 0) > 0 || sides(options).isEmpty()
        ? options
        : options.with(SEED, ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE));
  }

  /** The length of a time slice; 0 for a run without sides. */
  public static int sliceSeconds(Options options) {
    int seconds = options.get(SLICE_SEC, 0);
    return sides(options).isEmpty() ? 0 : seconds;
  }

  /** Whether the run is a paced one that is long enough to be worth a warm-up. */
  static boolean warmsUp(Options options) {
    return options.declares(PACERS) && seconds(options) >= WARMED_UP_SECONDS_MIN;
  }

  /**
   * Checks the options that depend on each other in every mode.
   *
   * @throws BadOptionException naming both options
   */
  public static void check(Options options) {
    if (options.get(SEND, false) && options.get(FAULT).count(Fault.DUP_PUSH) > 0) {
      throw new BadOptionException("-fault dup-push can't be combined with -send");
    }
    if (options.get(SEND, false) && options.get(VERIFY) && options.get(DEDUP_WINDOW) == 0) {
      throw new BadOptionException(
          "-send with -verify requires a -dedup-window above 0: a retry could store a duplicate");
    }
    int ramp = options.get(RAMP_SEC, 0);
    if (ramp >= seconds(options)) {
      throw new BadOptionException(
          "-ramp-sec is '%d'; it takes less than -duration (%d)".formatted(ramp, seconds(options)));
    }
    int slice = sliceSeconds(options);
    if (slice > 0 && (seconds(options) - ramp) / slice > Slices.COUNT_MAX) {
      throw new BadOptionException(
          "-slice-sec is '%d'; -duration may hold at most %d slices after the ramp"
              .formatted(slice, Slices.COUNT_MAX));
    }
  }
}
