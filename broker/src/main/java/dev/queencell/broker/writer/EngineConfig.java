package dev.queencell.broker.writer;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.engine.PaceConfig;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.journal.CommitWatch;
import dev.queencell.broker.rule.TargetBackoff;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.store.Database;
import java.util.function.Consumer;

/**
 * The settings of the broker's message engine.
 *
 * @param ownUrl where this broker serves; a standby sends clients to the owner's
 * @param isRehearsal whether the database is a restored copy, whose owner's URL is production's
 * @param tailCacheBytes recent messages cached uncompressed
 * @param dedupBytes deduplication keys kept in memory
 * @param cipher encrypts payloads of queues that ask for it
 * @param retention how old messages are deleted
 * @param watch observes every commit
 * @param responding runs the task that completes a commit's responses, so that they are sent
 *     together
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

  /** The time of all decisions. */
  public Clock clock() {
    return host.clock();
  }

  /** Entries kept in memory: a quarter as much as of recent segments. */
  long entryCacheBytes() {
    return tailCacheBytes / 4;
  }
}
