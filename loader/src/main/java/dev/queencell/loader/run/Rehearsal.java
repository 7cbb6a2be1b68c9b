package dev.queencell.loader.run;

import dev.queencell.client.Caller;
import dev.queencell.client.QueenTransport;
import dev.queencell.loader.account.Ledger;
import dev.queencell.loader.fault.FaultPlan;
import dev.queencell.loader.fault.Judge;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.measure.Counters;
import dev.queencell.loader.measure.Latencies;
import dev.queencell.loader.measure.Usage;
import dev.queencell.loader.measure.Window;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.MovingWindow;
import dev.queencell.loader.pace.Schedule;
import dev.queencell.loader.pace.Ticks;
import dev.queencell.loader.payload.Filler;
import java.io.IOException;
import java.util.List;

/**
 * A short load against an {@link EchoServer} before a run, so that the JVM has loaded and compiled
 * the loader's code when the first push is due. The server under test sees nothing of it.
 */
final class Rehearsal {
  /** The JVM compiles a method after some 250 calls. */
  private static final int PUSHES = 600;

  private static final int PUSHES_PER_SECOND = 1500;
  private static final int BATCH = 2;
  private static final int PAYLOAD_BYTES = 160;
  private static final int IN_FLIGHT_MAX = 16;
  private static final int SECONDS_MAX = 3;
  private static final long LOOK_EVERY_MS = 10;

  private Rehearsal() {}

  /** Pushes, pops and acks in the way that the options say; returns the rehearsal's counts. */
  static Counters run(Options options) throws IOException {
    try (var server = new EchoServer();
        var transport = new QueenTransport(server.url())) {
      var member = new Member(0, "rehearsal", transport.client(Caller.ANONYMOUS), "q", "g");
      var bench = bench(options, member);
      try {
        play(bench, options, new Consumer(bench, member));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      return bench.counters();
    }
  }

  private static void play(Bench bench, Options options, Consumer consumer)
      throws InterruptedException {
    var schedule = new Schedule(PUSHES_PER_SECOND, 0, SECONDS_MAX);
    var load = SendLoad.ifAsked(bench, options, schedule, new MovingWindow(1, 1));
    consumer.start();
    load.start();
    while (bench.counters().total(Counter.DELIVERED) < PUSHES * BATCH
        && bench.window().contains(bench.now())) {
      Thread.sleep(LOOK_EVERY_MS);
    }
    load.stop(true);
    while (load.inFlight() > 0) {
      Thread.sleep(LOOK_EVERY_MS);
    }
    consumer.stop();
    consumer.join();
  }

  private static Bench bench(Options options, Member member) {
    var ledger = new Ledger(1, 1, true);
    var real = PushPlan.of(options);
    return new Bench(
        1,
        List.of(member),
        new PushPlan(BATCH, PAYLOAD_BYTES, IN_FLIGHT_MAX, real.transactionIds(), 1),
        PopPlan.of(options),
        ledger,
        new Judge(ledger, 1, FaultPlan.NONE),
        new Counters(),
        new Latencies(),
        // The first reading of the usage loads many classes.
        new Window(Usage.now().nanoTime(), System.currentTimeMillis(), 0, SECONDS_MAX),
        Filler.constant(PAYLOAD_BYTES),
        Ticks.system());
  }
}
