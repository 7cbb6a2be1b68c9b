package dev.queencell.broker;

import dev.queencell.broker.api.auth.AccessControl;
import dev.queencell.broker.api.auth.AuthConfig;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.maintenance.Switches;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.spool.OwnerClient;
import dev.queencell.broker.spool.Pushes;
import dev.queencell.broker.spool.Spool;
import dev.queencell.broker.spool.SpoolConfig;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.Settings;
import dev.queencell.testsupport.Await;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Builds the API's request gates for tests. By default they are open, with no spool and no key. */
public final class GatesFixture implements AutoCloseable {
  /** Everything is open, as in a broker without settings. */
  public static final AuthConfig OPEN = AuthSettings.read(new Settings(Map.of()));

  /** The broker's own token is required. */
  public static AuthConfig withToken(String token) {
    return AuthSettings.read(new Settings(Map.of("QUEENCELL_BROKER_TOKEN", token)));
  }

  final Gates gates;
  private final Maintenance maintenance;
  private final Pushes pushes;
  private final AccessControl access;
  private final OwnerClient owner = new OwnerClient(null);

  GatesFixture(Engine engine) {
    this(engine, null, switches(), OPEN, PayloadCipher.NONE);
  }

  public GatesFixture(Engine engine, Path spool) {
    this(engine, spool, switches(), OPEN, PayloadCipher.NONE);
  }

  public GatesFixture(Engine engine, SpoolConfig spool) {
    this(spool, engine, switches(), OPEN, PayloadCipher.NONE);
  }

  public GatesFixture(
      Engine engine, Path spool, Switches switches, AuthConfig auth, PayloadCipher cipher) {
    this(spool == null ? null : spoolIn(spool), engine, switches, auth, cipher);
  }

  private GatesFixture(
      SpoolConfig spool, Engine engine, Switches switches, AuthConfig auth, PayloadCipher cipher) {
    maintenance = new Maintenance(switches);
    Await.until("the switches are known", maintenance::known);
    access = new AccessControl(auth);
    pushes =
        new Pushes(
            engine,
            spool == null ? null : Spool.open(spool, cipher),
            maintenance::pushPaused,
            owner,
            10);
    gates = new Gates(access, maintenance, pushes, cipher, owner);
  }

  private static SpoolConfig spoolIn(Path directory) {
    return new SpoolConfig(
        directory,
        SpoolConfig.BYTES_MAX_DEFAULT,
        SpoolConfig.RECORDS_PER_FILE_DEFAULT,
        SpoolConfig.BATCH_MAX_DEFAULT,
        SpoolConfig.RETRY_MS_DEFAULT);
  }

  /** Switches of one broker that outlive nothing. */
  public static Switches switches() {
    return new Remembered();
  }

  @Override
  public void close() {
    pushes.close();
    owner.close();
    maintenance.close();
    access.close();
  }

  private static final class Remembered implements Switches {
    private final Set<Kind> paused = new HashSet<>();

    @Override
    public synchronized Set<Kind> read() {
      return Set.copyOf(paused);
    }

    @Override
    public synchronized void write(Kind kind, boolean enabled) {
      if (enabled) {
        paused.add(kind);
      } else {
        paused.remove(kind);
      }
    }

    @Override
    public void close() {}
  }
}
