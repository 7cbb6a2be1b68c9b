package dev.queencell.broker.storage;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Estimates each tenant's disk usage, including space that its storage quota does not count.
 * Thread-safe.
 *
 * <p>A tenant's <em>dead bytes</em> are those that it has written and no longer stores, whatever
 * removed them. They count until a round of compaction has reclaimed their space. Truncation and
 * autovacuum free space unobserved, so all tenants' dead bytes are also scaled down to fit the
 * database's actual size.
 *
 * <p>Deduplication keys can outlive their messages. Each round of compaction measures those.
 *
 * <p>{@link Disk} persists the largest accounts, so that dead bytes survive a restart or failover.
 */
public final class DiskUsage {
  /** Stands for the stored bytes of a tenant that has to be loaded before they are known. */
  public static final long UNKNOWN_BYTES = -1;

  private static final int SAVED_ACCOUNTS_MAX = 1_000;

  /** Smaller tenants get no account, to save heap. */
  private static final long ACCOUNT_BYTES_MIN = 64 * 1024;

  private final Map<UUID, Account> accounts = new HashMap<>();

  /** By how much the {@link Total}s have changed, up or down, since the broker started. */
  private long changedBytes;

  /**
   * The disk space that a tenant takes: its live data plus deleted data that is not yet reclaimed.
   */
  public record Total(UUID tenant, long bytes) {}

  /** One tenant's disk usage: live data, deduplication keys, and deleted data not yet reclaimed. */
  public record Use(long storedBytes, long keyBytes, long deadBytes) {
    long totalBytes() {
      return storedBytes + keyBytes + deadBytes;
    }
  }

  private static final class Account {
    /** The last measurement, plus all that was written since. */
    long storedBytes;

    long keyBytes;
    long deadBytes;

    /** The dead bytes that the current round of compaction will reclaim. */
    long compactingBytes;
  }

  private Account account(UUID tenant) {
    return accounts.computeIfAbsent(tenant, _ -> new Account());
  }

  synchronized void wrote(UUID tenant, long bytes) {
    account(tenant).storedBytes += bytes;
    changedBytes += bytes;
  }

  synchronized long changedBytes() {
    return changedBytes;
  }

  synchronized List<Total> largest() {
    return accounts.entrySet().stream()
        .map(one -> new Total(one.getKey(), one.getValue().storedBytes + one.getValue().deadBytes))
        .filter(total -> total.bytes >= ACCOUNT_BYTES_MIN)
        .sorted(Comparator.comparingLong(Total::bytes).reversed())
        .limit(SAVED_ACCOUNTS_MAX)
        .toList();
  }

  /** Replaces all accounts. The next measurement finds which of their bytes are dead. */
  synchronized void restore(List<Total> totals) {
    accounts.clear();
    totals.forEach(total -> account(total.tenant).storedBytes = total.bytes);
  }

  private void update(Account account, long storedBytes, long deadBytes) {
    changedBytes += Math.abs(storedBytes + deadBytes - account.storedBytes - account.deadBytes);
    account.storedBytes = storedBytes;
    account.deadBytes = deadBytes;
  }

  /** Updates the accounts with what all tenants store now, and returns their disk usage. */
  public synchronized Map<UUID, Use> measured(Map<UUID, Long> storedBytes) {
    storedBytes.forEach((tenant, bytes) -> {
      if (bytes >= ACCOUNT_BYTES_MIN) {
        account(tenant);
      }
    });
    var uses = new HashMap<UUID, Use>();
    accounts.forEach((tenant, account) -> {
      long stored = storedBytes.getOrDefault(tenant, 0L);
      if (stored != UNKNOWN_BYTES) {
        update(account, stored, Math.max(0, account.deadBytes + account.storedBytes - stored));
      }
      uses.put(tenant, new Use(account.storedBytes, account.keyBytes, account.deadBytes));
    });
    return uses;
  }

  /**
   * Scales the estimates down to the database's size, and forgets small tenants.
   *
   * @param bytesMin the estimates keep this sum, since compressed values count for more than they
   *     take
   */
  public synchronized void fitInto(long databaseBytes, long bytesMin) {
    long stored = accounts.values().stream().mapToLong(one -> one.storedBytes).sum();
    long estimated =
        accounts.values().stream().mapToLong(one -> one.deadBytes + one.keyBytes).sum();
    double share =
        Math.min(1, (double) Math.max(bytesMin, databaseBytes - stored) / Math.max(1, estimated));
    for (var account : accounts.values()) {
      account.keyBytes = (long) (account.keyBytes * share);
      update(account, account.storedBytes, (long) (account.deadBytes * share));
      account.compactingBytes = (long) (account.compactingBytes * share);
    }
    accounts
        .values()
        .removeIf(one -> one.storedBytes + one.keyBytes + one.deadBytes < ACCOUNT_BYTES_MIN);
  }

  /** Records the bytes that are dead when a round of compaction begins. */
  public synchronized void compactionBegins(Map<UUID, Long> storedBytes) {
    measured(storedBytes);
    accounts.values().forEach(account -> account.compactingBytes = account.deadBytes);
  }

  /**
   * Records the outcome of a round of compaction.
   *
   * @param keyBytes the deduplication keys that no quota counts
   * @param complete whether all bytes that were dead at the round's start are reclaimed
   */
  public synchronized void compactionEnded(Map<UUID, Long> keyBytes, boolean complete) {
    keyBytes.forEach((tenant, bytes) -> {
      if (bytes >= ACCOUNT_BYTES_MIN) {
        account(tenant);
      }
    });
    accounts.forEach((tenant, account) -> {
      account.keyBytes = keyBytes.getOrDefault(tenant, 0L);
      if (complete) {
        update(
            account, account.storedBytes, Math.max(0, account.deadBytes - account.compactingBytes));
      }
    });
  }
}
