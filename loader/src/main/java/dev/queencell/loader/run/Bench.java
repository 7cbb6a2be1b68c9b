package dev.queencell.loader.run;

import dev.queencell.client.AckBatch;
import dev.queencell.client.AckResult;
import dev.queencell.loader.account.Ledger;
import dev.queencell.loader.fault.FaultPlan;
import dev.queencell.loader.fault.Judge;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.measure.Counters;
import dev.queencell.loader.measure.Latencies;
import dev.queencell.loader.measure.Series;
import dev.queencell.loader.measure.Window;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.Ticks;
import dev.queencell.loader.payload.Filler;
import dev.queencell.loader.payload.Stamp;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * What producers and consumers of one run share.
 *
 * @param run tells this run's messages from another's
 * @param ticks the clock that latencies are read from
 */
public record Bench(
    int run,
    List<Member> members,
    PushPlan pushes,
    PopPlan pops,
    Ledger ledger,
    Judge judge,
    Counters counters,
    Latencies latencies,
    Window window,
    Filler filler,
    Ticks ticks) {

  /** Lets consumers park before the first push is due. */
  private static final long HEAD_START_NANOS = 100_000_000;

  /** The same with time to open the run's files and samplers on a slow machine. */
  private static final long REHEARSED_HEAD_START_NANOS = 500_000_000;

  /** A bench as the mode's options say, for a run that begins in a moment. */
  public static Bench of(Options options, List<Member> members, Ledger ledger) {
    int payloadBytes = options.get(RunOptions.PAYLOAD, 1);
    var fill = options.get(RunOptions.PAYLOAD_FILL, "constant");
    var faults =
        options
            .get(RunOptions.FAULT, FaultPlan.NONE)
            .onTenant(options.get(RunOptions.FAULT_TENANT, FaultPlan.ANY_TENANT));
    var filler =
        fill.equals("constant") ? Filler.constant(payloadBytes) : Filler.text(payloadBytes);
    return new Bench(
        ThreadLocalRandom.current().nextInt(1, Integer.MAX_VALUE),
        members,
        PushPlan.of(options),
        PopPlan.of(options),
        ledger,
        new Judge(ledger, members.size(), faults),
        new Counters(),
        new Latencies(),
        windowFromNow(options),
        filler,
        Ticks.system());
  }

  /** The same run's bench with numbers of its own, for a load that begins in a moment. */
  public Bench anew(Options options) {
    return new Bench(
        run,
        members,
        pushes,
        pops,
        ledger,
        judge,
        new Counters(),
        new Latencies(),
        windowFromNow(options),
        filler,
        ticks);
  }

  private static Window windowFromNow(Options options) {
    long headStart = RunOptions.rehearsed(options) ? REHEARSED_HEAD_START_NANOS : HEAD_START_NANOS;
    return new Window(
        System.nanoTime() + headStart,
        System.currentTimeMillis() + headStart / 1_000_000,
        options.get(RunOptions.RAMP_SEC, 0),
        RunOptions.seconds(options));
  }

  /** The clock's now. */
  public long now() {
    return ticks.nanoTime();
  }

  /** µs since the run's start, as stamps count. */
  long micros(long nanoTime) {
    return (nanoTime - window.runStartNanos()) / 1000;
  }

  /** Notes how long after it was due a message came to a consumer. */
  public void arrived(Stamp stamp, long receivedNanos) {
    long due = window.runStartNanos() + stamp.scheduledMicros * 1000;
    latencies.record(Series.END_TO_END, receivedNanos - due, window.contains(due));
  }

  /** The deduplication key of a message, the same however often it is pushed; null without one. */
  public String transactionId(Stamp stamp) {
    return pushes.transactionIds()
        ? run + "-" + stamp.tenant + "-" + stamp.partition + "-" + stamp.sequence
        : null;
  }

  /** Counts a delivery to a consumer, and times it when it is the message's first. */
  public void delivered(Stamp stamp, boolean isFirst, int payloadBytes, long receivedNanos) {
    boolean steady = window.contains(receivedNanos);
    counters.add(isFirst ? Counter.DELIVERED : Counter.REPEATED, 1, steady);
    if (isFirst) {
      counters.add(Counter.PAYLOAD_BYTES_DELIVERED, payloadBytes, steady);
      arrived(stamp, receivedNanos);
    }
  }

  /** Sends acks once, and counts and times the request. */
  AckResult ack(Member member, AckBatch acks) {
    long sent = now();
    boolean steady = window.contains(sent);
    counters.add(Counter.ACK_REQUESTS, 1, steady);
    var result = member.client().ack(acks);
    latencies.record(Series.ACK, now() - sent, steady);
    counters.add(Counter.ACKED, result.succeeded(), steady);
    return result;
  }
}
