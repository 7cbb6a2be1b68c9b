package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.share.Payer;
import java.util.UUID;

/**
 * Decides how many rounds of request bodies one commit may take from the {@link Inbox}. A larger
 * commit raises throughput where the writer decides the next commit meanwhile, but everybody waits
 * longer for it. So only a tenant that is alone in the cell gets more than one round.
 *
 * <p>Guarded by the inbox's lock.
 */
final class CommitRounds {
  private static final int ROUNDS_ALONE = 4;

  /** A tenant is alone once no other has sent a command for so long. */
  private static final long ALONE_AFTER_NANOS = 10_000_000_000L;

  private final boolean hasJournalThread;

  /** The sender of the latest command; null before the first. */
  private UUID lastTenant;

  private long aloneFromNanos;

  CommitRounds(boolean hasJournalThread, long nanoTime) {
    this.hasJournalThread = hasJournalThread;
    this.aloneFromNanos = nanoTime;
  }

  void arrived(Command command) {
    if (command.tenant.equals(lastTenant) || command.tenant.equals(Payer.BROKER_ITSELF)) {
      return;
    }
    if (lastTenant != null) {
      aloneFromNanos = command.arrivedNanos + ALONE_AFTER_NANOS;
    }
    lastTenant = command.tenant;
  }

  int allowed(long nanoTime) {
    return hasJournalThread && nanoTime - aloneFromNanos >= 0 ? ROUNDS_ALONE : 1;
  }
}
