package dev.queencell.broker.writer.push;

import dev.queencell.broker.engine.Metering;
import dev.queencell.broker.host.CpuGauge;
import java.util.function.Supplier;

/**
 * Detects whether the broker was saturated between two measurements: either its CPU was used up, or
 * the single writer thread could not keep up, as happens with many CPUs or a busy database.
 *
 * <p>A tenant that is alone in the cell gets larger commits, and its pushes wait in those instead
 * of the inbox. The verdict approximates that of the same load with commits of the usual size.
 */
public final class CellLoad {
  /** The writer is saturated when pushes wait this long on average despite large commits. */
  private static final long WAIT_NANOS_FULL = 20_000_000;

  /** Large commits rule out a slow disk, where throttling pushes would not help. */
  private static final int COMMIT_PUSHES_FULL = 256;

  private static final int COMMIT_MESSAGES_FULL = 4_096;

  private final CpuGauge cpu;
  private final Supplier<Metering.Commands> pushes; // Running totals of push commands.
  private Metering.Commands before;

  public CellLoad(CpuGauge cpu, Supplier<Metering.Commands> pushes) {
    this.cpu = cpu;
    this.pushes = pushes;
  }

  /** Takes the first measurement after a pause. */
  void begin() {
    var _ = cpu.wasFull(); // Restarts the gauge, which measures from call to call.
    before = pushes.get();
  }

  boolean wasFull() {
    var now = pushes.get();
    long commits = commitsWithSaved(now) - commitsWithSaved(before);
    boolean meanWaitIsLong =
        waitNanos(now) - waitNanos(before) > WAIT_NANOS_FULL * (now.admitted() - before.admitted());
    boolean meanCommitIsLarge =
        now.requests() - before.requests() > COMMIT_PUSHES_FULL * commits
            || now.messages() - before.messages() > COMMIT_MESSAGES_FULL * commits;
    before = now;
    return cpu.wasFull() || (meanWaitIsLong && meanCommitIsLarge);
  }

  private static long commitsWithSaved(Metering.Commands pushes) {
    return pushes.commits() + pushes.savedCommits();
  }

  private static long waitNanos(Metering.Commands pushes) {
    return pushes.waitNanos() + pushes.savedWaitNanos();
  }
}
