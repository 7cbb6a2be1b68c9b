package dev.queencell.broker.store;

import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * Estimates what each tenant takes of the disk beyond its storage quota. Thread-safe.
 *
 * <p>A tenant's <em>dead bytes</em> are those that it has written and no longer stores, whatever
 * removed them. They count until a round of compaction has returned their space. Truncation and
 * autovacuum free space unseen, so all tenants' dead bytes are also scaled down to what the
 * database's size leaves for them.
 *
 * <p>Deduplication keys can outlive their messages. Each round of compaction measures those.
 */
public final class DiskUsage {
  /** A tenant with fewer bytes is not worth its account's heap. */
  private static final long ACCOUNT_BYTES_MIN = 64 * 1024;

  private final Map<UUID, Account> accounts = new HashMap<>();

  /** One tenant's bytes on the disk. */
  public record Use(long storedBytes, long keyBytes, long deadBytes) {
    long totalBytes() {
      return storedBytes + keyBytes + deadBytes;
    }
  }

  private static final class Account {
    /** As last measured, and all that was written since. */
    long storedBytes;

    long keyBytes;
    long deadBytes;

    /** The part of the dead bytes that the current round of compaction returns. */
    long compactingBytes;
  }

  private Account account(UUID tenant) {
    return accounts.computeIfAbsent(tenant, _ -> new Account());
  }

  synchronized void wrote(UUID tenant, long bytes) {
    account(tenant).storedBytes += bytes;
  }

  /** Takes what all tenants store now, and returns their use of the disk. */
  public synchronized Map<UUID, Use> measured(Map<UUID, Long> storedBytes) {
    storedBytes.forEach(
        (tenant, bytes) -> {
          if (bytes >= ACCOUNT_BYTES_MIN) {
            account(tenant);
          }
        });
    var uses = new HashMap<UUID, Use>();
    accounts.forEach(
        (tenant, account) -> {
          long stored = storedBytes.getOrDefault(tenant, 0L);
          account.deadBytes = Math.max(0, account.deadBytes + account.storedBytes - stored);
          account.storedBytes = stored;
          uses.put(tenant, new Use(stored, account.keyBytes, account.deadBytes));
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
      account.deadBytes = (long) (account.deadBytes * share);
      account.compactingBytes = (long) (account.compactingBytes * share);
    }
    accounts
        .values()
        .removeIf(one -> one.storedBytes + one.keyBytes + one.deadBytes < ACCOUNT_BYTES_MIN);
  }

  /** Notes the bytes that are dead when a round of compaction begins. */
  public synchronized void compactionBegins(Map<UUID, Long> storedBytes) {
    measured(storedBytes);
    accounts.values().forEach(account -> account.compactingBytes = account.deadBytes);
  }

  /**
   * Takes the outcome of a round of compaction.
   *
   * @param keyBytes the deduplication keys that no quota counts
   * @param complete whether the space of all bytes that were dead at the round's start is free
   */
  public synchronized void compactionEnded(Map<UUID, Long> keyBytes, boolean complete) {
    keyBytes.forEach(
        (tenant, bytes) -> {
          if (bytes >= ACCOUNT_BYTES_MIN) {
            account(tenant);
          }
        });
    accounts.forEach(
        (tenant, account) -> {
          account.keyBytes = keyBytes.getOrDefault(tenant, 0L);
          account.deadBytes =
              Math.max(0, account.deadBytes - (complete ? account.compactingBytes : 0));
        });
  }
}
