package dev.queencell.broker.writer;

import dev.queencell.broker.engine.PaceConfig;
import dev.queencell.broker.engine.rule.TargetBackoff;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.storage.journal.CommitWatch;
import java.util.function.Consumer;

/**
 * The settings of the broker's message engine.
 *
 * @param ownUrl where this broker serves; a standby sends clients to the database owner's URL
 * @param isRehearsal whether the database is a restored backup, which names production as its owner
 * @param tailCacheBytes the heap for recent segments, which are cached uncompressed
 * @param dedupBytes the heap for deduplication keys
 * @param cipher encrypts payloads of queues that ask for it
 * @param retention how old messages are deleted
 * @param watch observes every commit
 * @param responding runs the task that completes a commit's responses, and sends them together
 * @param pace how much of the CPU commits may take
 * @param targetBackoff how unreachable targets are treated
 * @param shares the heap budgets and permits that tenants share
 * @param host supplies time, threads and random numbers
 */
public record EngineConfig(
    Database database,
    String ownUrl,
    boolean isRehearsal,
    long tailCacheBytes,
    long dedupBytes,
    PayloadCipher cipher,
    RetentionConfig retention,
    CommitWatch watch,
    Consumer<Runnable> responding,
    PaceConfig pace,
    TargetBackoff targetBackoff,
    Shares shares,
    Host host) {

  public Clock clock() {
    return host.clock();
  }

  /** The heap for cached entries: a quarter of that for recent segments. */
  long entryCacheBytes() {
    return tailCacheBytes / 4;
  }
}
