package dev.queencell.loader.run;

import dev.queencell.client.Codec;
import dev.queencell.client.Consumption;
import dev.queencell.client.QueenException;

/**
 * Receives through the client library's worker, whose handler gets one message at a time. The
 * library pops and acks unseen, so the run counts neither kind of request.
 */
public final class LibraryWorker extends CalledWorker {
  private final Consumption.Settings settings;

  /** Null before the start. */
  private Consumption consumption;

  public LibraryWorker(Bench bench, Member member, int threads) {
    super(bench, member);
    settings =
        Consumption.Settings.of(bench.pop(member), bench.options.get(RunOptions.LEASE_TIME))
            .withThreads(threads)
            .withOnFailure(
                e -> bench.meter.error("work", e instanceof QueenException q ? q.kind() : "other"));
  }

  @Override
  public synchronized void start() {
    super.start();
    consumption = member.client().consume(settings, Codec.JSON_BYTES, job -> receive(job.popped()));
  }

  /** Handlers that still run go on recording, since the library completes their messages. */
  @Override
  public synchronized void stop() {
    consumption.stop();
  }

  @Override
  void join() throws InterruptedException {
    consumption.await();
  }
}
