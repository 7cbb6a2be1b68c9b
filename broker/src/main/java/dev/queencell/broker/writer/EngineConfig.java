package dev.queencell.broker.writer;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.engine.PaceConfig;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.journal.CommitWatch;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.store.Database;
import java.util.function.Consumer;

/**
 * The settings of an engine.
 *
 * @param ownUrl where this broker serves; a standby sends clients to the owner's
 * @param tailCacheBytes recent segments kept unpacked in memory
 * @param dedupBytes transaction keys kept in memory
 * @param cipher seals payloads of queues that ask for it
 * @param retention how messages leave
 * @param watch sees every commit
 * @param responding runs what gives all answers of a commit, so that they can be sent together
 * @param pace how much of the CPU commits may take
 * @param shares what tenants share of heap and turns
 * @param host supplies time, threads and chance
 */
public record EngineConfig(
    Database database,
    String ownUrl,
    long tailCacheBytes,
    long dedupBytes,
    PayloadCipher cipher,
    RetentionConfig retention,
    CommitWatch watch,
    Consumer<Runnable> responding,
    PaceConfig pace,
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
