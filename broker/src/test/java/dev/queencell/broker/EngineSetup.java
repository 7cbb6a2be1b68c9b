package dev.queencell.broker;

import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.PaceConfig;
import dev.queencell.broker.engine.rule.TargetBackoff;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.storage.journal.CommitWatch;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.broker.writer.RetentionConfig;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;

/** Builds a test's engine settings; the defaults are those of a broker without encryption. */
public final class EngineSetup {
  private final Database database;
  private final String ownUrl;
  private final long tailCacheBytes;
  private final long dedupBytes;
  private PayloadCipher cipher = PayloadCipher.NONE;
  private RetentionConfig retention = RetentionConfig.DEFAULTS;
  private CommitWatch watch = CommitWatch.NONE;
  private PaceConfig pace =
      PaceConfig.of(
          PaceConfig.PERCENT_DEFAULT,
          PaceConfig.WAIT_MS_DEFAULT,
          PaceConfig.POLL_HOLD_MS_DEFAULT,
          PaceConfig.PUSH_HOLD_MS_DEFAULT);
  private TargetBackoff targetBackoff = TargetBackoff.PRODUCTION;
  private Shares shares = new Shares(Shares.RESPONSE_BYTES);
  private Host host = Host.system();

  public EngineSetup(TestDatabase database, long tailCacheBytes, long dedupBytes) {
    this(BrokerDatabase.sessions(database), ApiFixture.OWN_URL, tailCacheBytes, dedupBytes);
  }

  public EngineSetup(Database database, String ownUrl, long tailCacheBytes, long dedupBytes) {
    this.database = database;
    this.ownUrl = ownUrl;
    this.tailCacheBytes = tailCacheBytes;
    this.dedupBytes = dedupBytes;
  }

  public EngineSetup with(PayloadCipher other) {
    cipher = other;
    return this;
  }

  public EngineSetup with(RetentionConfig other) {
    retention = other;
    return this;
  }

  public EngineSetup with(CommitWatch other) {
    watch = other;
    return this;
  }

  public EngineSetup with(PaceConfig other) {
    pace = other;
    return this;
  }

  public EngineSetup with(TargetBackoff other) {
    targetBackoff = other;
    return this;
  }

  public EngineSetup with(Shares other) {
    shares = other;
    return this;
  }

  public EngineSetup with(Host other) {
    host = other;
    return this;
  }

  /** Runs retention every 100 ms. */
  public EngineSetup withFastRetention() {
    return with(new RetentionConfig(100, 1_000, 30, 30));
  }

  /** Opens the engine, and waits until it owns the database. */
  public OwnerEngine open() {
    var engine = OwnerEngine.open(config());
    Await.until("the engine owns its database", () -> engine.role() == Engine.Role.OWNER);
    return engine;
  }

  public EngineConfig config() {
    return new EngineConfig(
        database,
        ownUrl,
        false,
        tailCacheBytes,
        dedupBytes,
        cipher,
        retention,
        watch,
        Runnable::run,
        pace,
        targetBackoff,
        shares,
        host);
  }
}
