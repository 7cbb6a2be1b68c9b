package dev.queencell.broker.writer.intake;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.Metering;
import dev.queencell.broker.host.CpuGauge;
import dev.queencell.broker.writer.inbox.CommandMeters;

/**
 * Detects whether the broker was saturated between two measurements: either its CPU was used up, or
 * the single writer thread could not keep up, as happens with many CPUs or a busy database.
 */
public final class CellLoad {
  /** The writer is saturated when pushes wait this long on average despite large commits. */
  private static final long WAIT_NANOS_FULL = 20_000_000;

  /** Large commits rule out a slow disk, where throttling pushes would not help. */
  private static final int COMMIT_PUSHES_FULL = 256;

  private static final int COMMIT_MESSAGES_FULL = 4_096;

  private final CpuGauge cpu;
  private final CommandMeters meters;
  private Metering.Commands before;

  public CellLoad(CpuGauge cpu, CommandMeters meters) {
    this.cpu = cpu;
    this.meters = meters;
  }

  /** Takes the first measurement after a pause. */
  void begin() {
    var _ = cpu.wasFull();
    before = meters.read(CommandKind.PUSH);
  }

  /** Whether the cell was saturated since the last measurement. */
  boolean wasFull() {
    var now = meters.read(CommandKind.PUSH);
    long commits = now.commits() - before.commits();
    boolean waited =
        now.waitNanos() - before.waitNanos()
            > WAIT_NANOS_FULL * (now.admitted() - before.admitted());
    boolean large =
        now.requests() - before.requests() > COMMIT_PUSHES_FULL * commits
            || now.messages() - before.messages() > COMMIT_MESSAGES_FULL * commits;
    before = now;
    return cpu.wasFull() || (waited && large);
  }
}
