package dev.queencell.loader.account;

import dev.queencell.loader.payload.Stamp;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * A JMH benchmark of the loader's verification work for one message, from issuing its sequence
 * number to its acknowledgement.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(2)
public class AccountBench {
  private final Stamp stamp = new Stamp();
  private DeliveryTracker tracker;

  @Setup(Level.Iteration)
  public void make() {
    tracker = new DeliveryTracker(1, 1, true);
  }

  @Benchmark
  public Column oneMessage() {
    stamp.confirmed = tracker.confirmedThrough(0, 0);
    stamp.sequence = tracker.issue(0, 0, 1);
    stamp.base = stamp.sequence;
    tracker.accept(0, 0, stamp.sequence);
    tracker.conclude(0, 0, stamp.base, 1);
    var judgement = tracker.deliver(0, stamp);
    tracker.complete(0, 0, stamp.sequence);
    return judgement;
  }
}
