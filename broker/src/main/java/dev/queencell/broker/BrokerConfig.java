package dev.queencell.broker;

import dev.queencell.api.warmup.WarmUp;
import dev.queencell.broker.api.auth.AuthConfig;
import dev.queencell.broker.api.http.ApiConfig;
import dev.queencell.broker.api.http.ApiConfig.Autopilot.Mode;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PaceConfig;
import dev.queencell.broker.engine.rule.TargetBackoff;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.owner.DiskWatch;
import dev.queencell.broker.share.HeapPlan;
import dev.queencell.broker.share.HeapPlan.Part;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.spool.SpoolConfig;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.storage.journal.CommitWatch;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.broker.writer.RetentionConfig;
import dev.queencell.http.selector.ClientProbes;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.Settings;
import dev.queencell.platform.sql.DatabaseAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** The settings of a broker, read from its environment and validated before it opens a socket. */
record BrokerConfig(
    ApiConfig api,
    EngineConfig engine,
    AuthConfig auth,
    SpoolConfig spool,
    DiskWatch.Extent disk,
    String spoolToken,
    int warmUpMs) {
  private static final int PORT = 6632;
  private static final int PG_PORT = 5466;
  private static final int PORT_MAX = 65_535;
  private static final int COMMIT_WAIT_MS_MAX = 20;
  private static final int PUSH_HOLD_MS_MAX = 15_000;
  private static final int POLL_HOLD_MS_MAX = 200;
  private static final long MIB = 1024 * 1024;
  private static final long BYTES_MAX = 1L << 40;
  private static final long DATABASE_BYTES_MIN = 128 * MIB;
  private static final int BODY_BYTES_MIN = 1024;
  private static final int POP_TIMEOUT_MS = 30_000;
  private static final int SPOOL_RECORDS_PER_FILE_MAX = 10_000_000;
  private static final int SPOOL_RETRY_MS_MAX = 60_000;
  private static final Path SPOOL_HOME = Path.of("/var/lib/queen/buffers");
  private static final int INTERVAL_MS_MIN = 100;
  private static final int INTERVAL_MS_MAX = 3_600_000;
  private static final int RETENTION_BATCH_MAX = 100_000;
  private static final int CLEANUP_DAYS_MAX = 36_500;

  /** Running requests get this long when the broker stops; the engine has ended them before. */
  private static final long STOP_TIMEOUT_MS = 2_000;

  /**
   * Reads and checks everything.
   *
   * @throws IllegalStateException naming every setting that can't be used
   */
  static BrokerConfig read(Settings settings) {
    return read(settings, CommitWatch.NONE);
  }

  /** Reads the settings of a broker whose commits a test observes. */
  static BrokerConfig read(Settings settings, CommitWatch watch) {
    return read(settings, watch, Host.system());
  }

  /** Reads the settings of a broker with another source of time and threads. */
  static BrokerConfig read(Settings settings, CommitWatch watch, Host host) {
    int port = settings.integer("PORT", PORT, 0, PORT_MAX);
    var bindAddr = settings.text("QUEEN_BIND_ADDR", "127.0.0.1");
    if (carriesPort(bindAddr)) {
      settings.problem(
          "QUEEN_BIND_ADDR is '%s'; it takes a host or an IP address; set the port in PORT"
              .formatted(bindAddr));
    }
    var ownUrl =
        settings.text("QUEENCELL_BROKER_URL", "http://%s:%d".formatted(inUrl(bindAddr), port));
    var config =
        new BrokerConfig(
            api(settings, bindAddr, port),
            engine(settings, ownUrl, watch, host),
            AuthSettings.read(settings),
            spool(settings, ownUrl),
            disk(settings),
            settings.secret("QUEENCELL_SPOOL_TOKEN"),
            WarmUp.readLimitMs(settings));
    settings.conclude();
    return config;
  }

  /** What a standby sends to the owner with its spooled pushes; null for nothing. */
  String ownerToken() {
    return spoolToken == null ? auth.brokerToken() : spoolToken;
  }

  private static ApiConfig api(Settings settings, String bindAddr, int port) {
    boolean tenancy = settings.flag("QUEEN_TENANCY_HEADER", false);
    boolean trustedProxy = settings.flag("QUEEN_KV_TRUSTED_PROXY", false);
    if (tenancy && !trustedProxy) {
      settings.problem(
          "QUEEN_TENANCY_HEADER is true, which trusts every client's x-queen-tenant; it needs"
              + " QUEEN_KV_TRUSTED_PROXY=true, set where only a trusted proxy reaches this broker");
    }
    int bodyBytesMax =
        settings.integer(
            "QUEEN_MAX_BODY_BYTES", Limits.BODY_BYTES_MAX, BODY_BYTES_MIN, Limits.BODY_BYTES_MAX);
    long budget =
        settings.number(
            "QUEENCELL_BODY_BUDGET_BYTES",
            Math.clamp(planned(Part.BODIES), 16 * MIB, 1024 * MIB),
            MIB,
            BYTES_MAX);
    int popTimeoutMs =
        settings.integer("POP_DEFAULT_TIMEOUT_MS", POP_TIMEOUT_MS, 0, (int) Limits.WAIT_MS_MAX);
    popTimeoutMs = settings.integer("DEFAULT_TIMEOUT", popTimeoutMs, 0, (int) Limits.WAIT_MS_MAX);
    var mode = settings.choice("DEFAULT_SUBSCRIPTION_MODE", "all", "all", "new");
    var corsOrigin = settings.text("QUEENCELL_CORS_ORIGIN", null);
    var browserHosts = settings.text("QUEENCELL_BROWSER_HOSTS", "");
    return new ApiConfig(
        bindAddr,
        port,
        tenancy,
        bodyBytesMax,
        budget,
        popTimeoutMs,
        mode.equals("new"),
        corsOrigin,
        Set.copyOf(List.of(browserHosts.toLowerCase(Locale.ROOT).split("[, ]+", -1))),
        autopilot(settings),
        ClientProbes.read(settings),
        STOP_TIMEOUT_MS);
  }

  private static ApiConfig.Autopilot autopilot(Settings settings) {
    var mode = settings.choice("QUEEN_POP_AUTOPILOT", "on", "on", "shadow", "off");
    int batch =
        settings.integer(
            "QUEEN_POP_AUTOPILOT_BATCH", ApiConfig.Autopilot.DEFAULT.batch(), 1, Limits.BATCH_MAX);
    return new ApiConfig.Autopilot(Mode.valueOf(mode.toUpperCase(Locale.ROOT)), batch);
  }

  private static EngineConfig engine(
      Settings settings, String ownUrl, CommitWatch watch, Host host) {
    var address = DatabaseAddress.read(settings, "PG", PG_PORT, "queencell");
    var backoff =
        settings.choice("QUEENCELL_TARGET_BACKOFF", "production", "production", "development");
    return new EngineConfig(
        new Database(address),
        ownUrl,
        settings.isRehearsal(),
        settings.number("QUEENCELL_TAIL_CACHE_BYTES", planned(Part.TAIL_CACHE), 0, BYTES_MAX),
        settings.number("QUEENCELL_DEDUP_BYTES", planned(Part.DEDUP), 0, BYTES_MAX),
        cipher(settings),
        retention(settings),
        watch,
        HttpServer::together,
        pace(settings),
        TargetBackoff.valueOf(backoff.toUpperCase(Locale.ROOT)),
        new Shares(Shares.RESPONSE_BYTES),
        host);
  }

  private static long planned(Part part) {
    return HeapPlan.ofThisProcess().wholeBytes(part) / MIB * MIB;
  }

  private static DiskWatch.Extent disk(Settings settings) {
    var folder = settings.text("QUEENCELL_DATABASE_DIR", null);
    long bytes = settings.number("QUEENCELL_DATABASE_MAX_BYTES", 0, 0, Long.MAX_VALUE);
    if (bytes > 0 && bytes < DATABASE_BYTES_MIN) {
      settings.problem(
          "QUEENCELL_DATABASE_MAX_BYTES is %d; it takes 0, or %d and more"
              .formatted(bytes, DATABASE_BYTES_MIN));
    }
    if (folder != null && !Files.isDirectory(Path.of(folder))) {
      settings.problem(
          "QUEENCELL_DATABASE_DIR is '%s', which is not a directory".formatted(folder));
    }
    return new DiskWatch.Extent(
        folder == null || bytes > 0 ? null : Path.of(folder), bytes, settings.isRehearsal());
  }

  private static PaceConfig pace(Settings settings) {
    return PaceConfig.of(
        settings.integer("QUEENCELL_COMMIT_CPU_PERCENT", PaceConfig.PERCENT_DEFAULT, 1, 100),
        settings.integer(
            "QUEENCELL_COMMIT_WAIT_MS", PaceConfig.WAIT_MS_DEFAULT, 0, COMMIT_WAIT_MS_MAX),
        settings.integer(
            "QUEENCELL_POLL_HOLD_MS", PaceConfig.POLL_HOLD_MS_DEFAULT, 0, POLL_HOLD_MS_MAX),
        settings.integer(
            "QUEENCELL_PUSH_HOLD_MS", PaceConfig.PUSH_HOLD_MS_DEFAULT, 0, PUSH_HOLD_MS_MAX));
  }

  /** An unusable key fails the start: storing plain text instead would go unnoticed. */
  private static PayloadCipher cipher(Settings settings) {
    var general = new ArrayList<String>();
    var ofQueues = new ArrayList<String>();
    Optional.ofNullable(settings.secret("QUEEN_ENCRYPTION_KEY")).ifPresent(general::add);
    Optional.ofNullable(settings.secret("QUEENCELL_QUEUE_KEY")).ifPresent(ofQueues::add);
    var former = settings.secret("QUEENCELL_ENCRYPTION_KEYS_FORMER");
    if (former != null) {
      if (general.isEmpty() && ofQueues.isEmpty()) {
        settings.problem(
            "QUEENCELL_ENCRYPTION_KEYS_FORMER is set without QUEEN_ENCRYPTION_KEY or QUEENCELL_QUEUE_KEY");
      }
      (general.isEmpty() ? ofQueues : general).addAll(List.of(former.split("[,\\s]+")));
    }
    try {
      return PayloadCipher.of(general, ofQueues);
    } catch (IllegalArgumentException e) {
      settings.problem(
          "QUEEN_ENCRYPTION_KEY, QUEENCELL_QUEUE_KEY or QUEENCELL_ENCRYPTION_KEYS_FORMER can't be used: "
              + e.getMessage());
      return PayloadCipher.NONE;
    }
  }

  private static SpoolConfig spool(Settings settings, String ownUrl) {
    var directory = settings.text("FILE_BUFFER_DIR", defaultSpool(ownUrl).toString());
    return new SpoolConfig(
        Path.of(directory),
        settings.number("FILE_BUFFER_MAX_BYTES", SpoolConfig.BYTES_MAX_DEFAULT, 0, BYTES_MAX),
        settings.integer(
            "FILE_BUFFER_EVENTS_PER_FILE",
            SpoolConfig.RECORDS_PER_FILE_DEFAULT,
            1,
            SPOOL_RECORDS_PER_FILE_MAX),
        settings.integer(
            "FILE_BUFFER_MAX_BATCH", SpoolConfig.BATCH_MAX_DEFAULT, 1, Limits.BATCH_MAX),
        settings.integer(
            "FILE_BUFFER_FLUSH_MS", (int) SpoolConfig.RETRY_MS_DEFAULT, 1, SPOOL_RETRY_MS_MAX));
  }

  /**
   * The spool's directory: below the usual home if that is writable, else below the temporary
   * directory. It is named after the broker's URL, so that brokers on one machine don't share it.
   */
  private static Path defaultSpool(String ownUrl) {
    boolean usable = Files.isDirectory(SPOOL_HOME) && Files.isWritable(SPOOL_HOME);
    var home =
        usable
            ? SPOOL_HOME
            : Path.of(
                System.getProperty("java.io.tmpdir"),
                "queencell-buffers-" + System.getProperty("user.name"));
    return home.resolve(ownUrl.replaceAll("[^A-Za-z0-9.-]+", "_"));
  }

  private static RetentionConfig retention(Settings settings) {
    var usual = RetentionConfig.DEFAULTS;
    return new RetentionConfig(
        settings.integer(
            "RETENTION_INTERVAL", (int) usual.intervalMs(), INTERVAL_MS_MIN, INTERVAL_MS_MAX),
        settings.integer("RETENTION_BATCH_SIZE", usual.batchSize(), 1, RETENTION_BATCH_MAX),
        settings.integer(
            "PARTITION_CLEANUP_DAYS", usual.partitionCleanupDays(), 1, CLEANUP_DAYS_MAX),
        settings.integer("QUEENCELL_TRACE_RETENTION_DAYS", usual.traceDays(), 0, CLEANUP_DAYS_MAX));
  }

  /** Whether an address is {@code host:port}; an IPv6 address has more colons, or brackets. */
  private static boolean carriesPort(String address) {
    boolean ipv6 = address.startsWith("[") || address.indexOf(':') != address.lastIndexOf(':');
    return address.contains(ipv6 ? "]:" : ":");
  }

  private static String inUrl(String host) {
    return host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
  }
}
