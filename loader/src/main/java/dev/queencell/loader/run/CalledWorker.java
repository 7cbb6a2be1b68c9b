package dev.queencell.loader.run;

import dev.queencell.client.PoppedMessage;
import dev.queencell.loader.fault.Judge;
import dev.queencell.loader.measure.Counter;
import java.util.List;

/**
 * A worker that pops nothing: the cell calls it with each message, through its queue's target. It
 * records a call as a {@link Consumer} does a popped message. Thread-safe.
 */
public class CalledWorker extends Worker {
  private boolean isRunning;

  public CalledWorker(Bench bench, Member member) {
    super(bench, member);
  }

  @Override
  public synchronized void start() {
    isRunning = true;
  }

  @Override
  public synchronized void stop() {
    isRunning = false;
  }

  @Override
  void join() throws InterruptedException {}

  /** Records a call that will succeed; false outside of the run, when the call must fail. */
  public synchronized boolean receive(PoppedMessage message) {
    long now = bench.now();
    var place = isRunning ? read(message) : null;
    if (place != null) {
      boolean isFirst = bench.judge.deliver(member.index(), stamp) != Judge.Fate.REPEATED;
      delivered(isFirst, message.payloadLength(), now);
      bench.meter.count(Counter.ACKED, 1, now);
      completed(List.of(place));
    }
    return isRunning;
  }
}
