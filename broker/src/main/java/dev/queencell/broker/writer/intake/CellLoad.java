package dev.queencell.broker.writer.intake;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.Metering;
import dev.queencell.broker.host.CpuGauge;
import dev.queencell.broker.writer.inbox.CommandMeters;

/**
 * Tells whether the cell was full between two readings: its CPU was used up, or its one writer
 * could not keep up, as happens with many CPUs or a busy database.
 */
public final class CellLoad {
  /** The writer is full when pushes wait so long for it, although its commits are large. */
  private static final long WAIT_NANOS_FULL = 20_000_000;

  /** Large commits tell a full writer from a slow disk, where fewer pushes would help nobody. */
  private static final int COMMIT_PUSHES_FULL = 256;

  private static final int COMMIT_MESSAGES_FULL = 4_096;

  private final CpuGauge cpu;
  private final CommandMeters meters;
  private Metering.Commands before;

  public CellLoad(CpuGauge cpu, CommandMeters meters) {
    this.cpu = cpu;
    this.meters = meters;
  }

  /** Takes the first reading after a time without any. */
  void begin() {
    var _ = cpu.wasFull();
    before = meters.read(CommandKind.PUSH);
  }

  /** Whether the cell was full since the last reading. */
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
