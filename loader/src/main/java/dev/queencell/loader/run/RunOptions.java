package dev.queencell.loader.run;

import dev.queencell.loader.fault.Fault;
import dev.queencell.loader.fault.FaultPlan;
import dev.queencell.loader.fault.Judge;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.Option;
import dev.queencell.loader.options.Options;

/** Options that mean the same in every mode that has them. */
public final class RunOptions {
  public static final int DAY_SECONDS = 86_400;
  public static final int YEAR_SECONDS = 365 * DAY_SECONDS;

  private static final int PAYLOAD_MAX_BYTES = 1 << 20;
  private static final int REHEARSED_SECONDS_MIN = 5;

  public static final Option<String> TARGET =
      Option.choice("target", "where the load goes", "proxy", "broker");
  public static final Option<String> BROKER_URL =
      Option.url("url", "the broker's address (the home's, else http://127.0.0.1:6632)");
  public static final Option<String> QUEUE = Option.name("queue", "orders", "queue name");
  public static final Option<String> GROUP = Option.name("group", "workers", "consumer group");
  public static final Option<Integer> PARTITIONS =
      Option.integer("partitions", 100, 1, 1_000_000, "", "partitions of the queue");
  public static final Option<Integer> RAMP_SEC =
      Option.integer("ramp-sec", 0, 0, DAY_SECONDS, "s", "linear ramp at the start of -duration");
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
          "messages go one by one through the client's producer, which gathers and retries");
  public static final Option<Integer> MAX_INFLIGHT =
      Option.integer(
          "max-inflight", 4096, 1, 1_000_000, "requests", "pushes at once; one due above is shed");
  public static final Option<Integer> PACERS =
      Option.integer(
          "pacers", 0, 0, 64, "threads", "threads that serve the schedule; 0 = by the rate");
  public static final Option<Integer> POP_BATCH =
      Option.integer("pop-batch", 100, 1, 100_000, "messages", "most messages per pop");
  public static final Option<Boolean> POP_WAIT = Option.flag("pop-wait", true, "long polls");
  public static final Option<Integer> POP_TIMEOUT =
      Option.integer("pop-timeout", 5000, 1, 600_000, "ms", "longest long poll");
  public static final Option<Integer> POP_PARTITIONS =
      Option.integer("pop-partitions", 1, 0, 100_000, "", "most partitions per pop; 0 = no cap");
  public static final Option<Boolean> AUTO_ACK =
      Option.flag(
          "auto-ack",
          false,
          "the broker acks inside the pop: at most once, so a lost answer is a loss");
  public static final Option<Boolean> MANUAL_ACK =
      Option.flag(
          "manual-ack", false, "pops lease and every message is acked; else the pop acks itself");
  public static final Option<Boolean> ACK_ASYNC =
      Option.flag("ack-async", false, "consumers go on popping while their acks are underway");
  public static final Option<Boolean> ACK_AND_POP =
      Option.flag("ack-and-pop", false, "acks travel in the request of the next pop");
  public static final Option<Integer> ACK_INFLIGHT =
      Option.integer(
          "ack-inflight", 256, 1, 100_000, "requests", "most acks underway per consumer, if async");
  public static final Option<Integer> EMPTY_SLEEP =
      Option.integer("empty-sleep", 5, 0, 60_000, "ms", "pause after an empty pop without wait");
  public static final Option<Integer> PAYLOAD =
      Option.integer(
          "payload", 256, 1, PAYLOAD_MAX_BYTES, "bytes", "payload size; its stamp takes about 110");
  public static final Option<String> PAYLOAD_FILL =
      Option.choice("payload-fill", "what payloads are filled with", "text", "constant");
  public static final Option<Integer> DURATION =
      Option.integer("duration", 60, 1, YEAR_SECONDS, "s", "length of the load, the ramp included");
  public static final Option<Integer> DRAIN =
      Option.integer(
          "drain", 15, 0, DAY_SECONDS, "s", "longest wait for what was accepted to be delivered");
  public static final Option<Integer> REPORT =
      Option.integer("report", 5, 1, 3600, "s", "time between report lines");
  public static final Option<Integer> TIMEOUT =
      Option.integer("timeout", 30_000, 1, 600_000, "ms", "longest wait for an answer");
  public static final Option<Integer> COMPLETED_RETENTION =
      Option.integer(
          "completed-retention", 300, 0, YEAR_SECONDS, "s", "queue option; 0 keeps for ever");
  public static final Option<Integer> PENDING_RETENTION =
      Option.integer(
          "pending-retention", 3600, 0, YEAR_SECONDS, "s", "queue option; 0 keeps for ever");
  public static final Option<Integer> LEASE_TIME =
      Option.integer("lease-time", 30, 1, DAY_SECONDS, "s", "queue option");
  public static final Option<Integer> DEDUP_WINDOW =
      Option.integer(
          "dedup-window",
          0,
          0,
          YEAR_SECONDS,
          "s",
          "queue option; above 0 messages carry transaction ids");
  public static final Option<Integer> IDLE_CONNS =
      Option.integer(
          "idle-conns", 0, 0, 1_000_000, "", "connections to keep while none uses them; 0 = all");
  public static final Option<Integer> RETRY429_ATTEMPTS =
      Option.integer(
          "retry429-attempts", 1, 1, 100, "", "attempts of a push that is refused with 429");
  public static final Option<Integer> RETRIES =
      Option.integer("retries", 0, 0, 100, "", "further attempts of an ack that failed");
  public static final Option<Boolean> VERIFY =
      Option.flag("verify", true, "account for every message; else count only");
  public static final Option<Boolean> FAIL_ON_VERIFY =
      Option.flag("fail-on-verify", true, "exit with 3 when the verdict is FAIL");
  public static final Option<FaultPlan> FAULT =
      new Option<>(
          "fault",
          FaultPlan.NONE,
          "none, or a list such as dup-push=N,lose-msg=N,drop-ack=N,swap=N,cross=N",
          "deliberate discrepancies, each to be found by the checker",
          FaultPlan::parse,
          _ -> true);
  public static final Option<Integer> FAULT_TENANT =
      Option.integer(
          "fault-tenant",
          Judge.ANY_TENANT,
          Judge.ANY_TENANT,
          100_000,
          "",
          "number of the tenant whose messages -fault hits; -1 = any");
  public static final Option<String> OUT =
      Option.text("out", ".", ".+", "a directory", "where the record goes");
  public static final Option<String> RUN_ID =
      Option.name("run-id", null, "names the record (MODE-UNIXTIME)");
  public static final Option<String> NOTE =
      Option.text("note", "", "(?s).{0,1000}", "up to 1000 characters", "kept in the record");

  private RunOptions() {}

  /** Length of the load; a year where it has no end. */
  public static int seconds(Options options) {
    int seconds = options.get(DURATION);
    return seconds == 0 ? YEAR_SECONDS : seconds;
  }

  /** Whether the run is a paced one that is long enough to be worth a rehearsal. */
  static boolean rehearsed(Options options) {
    return options.declares(PACERS) && seconds(options) >= REHEARSED_SECONDS_MIN;
  }

  /**
   * Checks the options that depend on each other in every mode.
   *
   * @throws BadOptionException naming both options
   */
  static void check(Options options) {
    if (options.get(SEND, false) && options.get(FAULT).count(Fault.DUP_PUSH) > 0) {
      throw new BadOptionException("-fault takes dup-push without -send only");
    }
    if (options.get(SEND, false) && options.get(VERIFY) && options.get(DEDUP_WINDOW) == 0) {
      throw new BadOptionException(
          "-send with -verify takes a -dedup-window above 0: a retry could store a copy");
    }
    int ramp = options.get(RAMP_SEC, 0);
    if (ramp >= seconds(options)) {
      throw new BadOptionException(
          "-ramp-sec is '%d'; it takes less than -duration (%d)".formatted(ramp, seconds(options)));
    }
  }
}
