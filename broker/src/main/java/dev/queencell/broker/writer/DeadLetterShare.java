package dev.queencell.broker.writer;

import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Share;
import java.util.UUID;

/**
 * The heap of the messages that one transaction turns into dead letters, all of which it holds
 * until its commit. They count in the tenant's share of the answers, and may be as large together
 * as the answer to one pop. Used by the writer's thread; closed by any.
 */
final class DeadLetterShare implements AutoCloseable {
  /** Allowed also while the tenant's answers take all its room. */
  private static final long BYTES_MIN = 1024 * 1024;

  private final Share share;
  final long bytesMax;

  DeadLetterShare(TenantShares answers, UUID tenant) {
    this.share = answers.open(tenant);
    this.bytesMax = Math.max(BYTES_MIN, answers.allowance(tenant));
  }

  /** Counts one more message; false when those before it have reached the bound. */
  boolean admits(long bytesBefore, long bytes) {
    share.resize(Math.max(share.bytes(), bytesBefore + bytes));
    return bytesBefore < bytesMax;
  }

  @Override
  public void close() {
    share.close();
  }
}
