package dev.queencell.proxy;

import dev.queencell.api.warmup.WarmUp;
import dev.queencell.http.server.Listener;
import dev.queencell.http.server.TrustedProxies;
import dev.queencell.http.tls.Tls;
import dev.queencell.platform.Settings;
import dev.queencell.platform.process.ServerHeapPlan;
import dev.queencell.proxy.directory.Directory;
import dev.queencell.proxy.edge.EdgePolicy;
import dev.queencell.proxy.egress.EgressPolicy;
import dev.queencell.proxy.heap.ProxyHeapPlan;
import dev.queencell.proxy.meter.Meter;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * All settings of the proxy, read from the environment and validated before the first socket opens.
 *
 * @param tlsCert the file of the certificate chain; null, like {@code tlsKey}, for plain HTTP
 * @param nativeTls whether BoringSSL is preferred to the JDK's TLS
 * @param adminHost the address that serves the metrics, which name tenants and need no key
 * @param state the URL of the tenant-state service
 * @param edgeToken the proxy's token for that service; has no default
 * @param known how long cached clusters (tenants' sets of queues) and API keys are valid
 * @param spoolFolder holds unreported usage and the saved copy of that cache; null for a temporary
 *     one
 * @param meterFlushMs the time between two batches of usage
 * @param batchRows the most rows in a batch of usage
 * @param drainMs how long a shutdown tries to report all usage
 * @param reconcileMs the time between two reads of the brokers' inventories (queues and stored
 *     bytes)
 * @param links whether pushes, pops and acknowledgements go to brokers over multiplexed connections
 */
record ProxyConfig(
    String host,
    int port,
    Path tlsCert,
    Path tlsKey,
    boolean nativeTls,
    String adminHost,
    int adminPort,
    URI state,
    String edgeToken,
    Path spoolFolder,
    long meterFlushMs,
    long drainMs,
    long reconcileMs,
    int batchRows,
    boolean links,
    int warmUpMs,
    Directory.Times known,
    EdgePolicy policy) {

  private static final int PORT_MAX = 65_535;
  private static final long HOUR_MS = 3_600_000;
  private static final long DAY_MS = 24 * HOUR_MS;
  private static final long GIBIBYTE = 1L << 30;
  private static final long MEBIBYTE = 1L << 20;

  /**
   * Reads the environment.
   *
   * @throws IllegalStateException naming every problem
   */
  static ProxyConfig read(Settings settings) {
    var host = settings.text("QUEEN_PROXY_BIND_ADDR", "127.0.0.1");
    int port = settings.integer("QUEEN_PROXY_PORT", 6711, 0, PORT_MAX);
    // If the system chooses the port, the next one may not be free.
    int adminPort =
        settings.integer("QUEENCELL_PROXY_ADMIN_PORT", port == 0 ? 0 : port + 1, 0, PORT_MAX);
    var tlsCert = path(settings, "QUEEN_PROXY_TLS_CERT");
    var tlsKey = path(settings, "QUEEN_PROXY_TLS_KEY");
    if ((tlsCert == null) != (tlsKey == null)) {
      settings.problem("TLS takes both QUEEN_PROXY_TLS_CERT and QUEEN_PROXY_TLS_KEY; one is set");
    }
    var state = state(settings);
    var edgeToken = settings.secret("QUEENCELL_EDGE_TOKEN");
    if (edgeToken == null) {
      settings.problem(
          "QUEENCELL_EDGE_TOKEN is not set; it takes the edge token of the tenant-state service");
    }
    refuseUnsupported(settings);
    var config =
        new ProxyConfig(
            host,
            port,
            tlsCert,
            tlsKey,
            settings.flag("QUEENCELL_NATIVE_TLS", true),
            settings.text("QUEENCELL_PROXY_ADMIN_BIND_ADDR", "127.0.0.1"),
            adminPort,
            state,
            edgeToken,
            path(settings, "QUEEN_PROXY_SPOOL_DIR"),
            settings.number("QUEEN_PROXY_METER_FLUSH_MS", 15_000, 10, HOUR_MS),
            settings.number("QUEEN_PROXY_SHUTDOWN_DRAIN_MS", 5_000, 0, HOUR_MS),
            settings.number("QUEEN_PROXY_RECONCILE_MS", 60_000, 10, HOUR_MS),
            settings.integer(
                "QUEENCELL_PROXY_BATCH_ROWS", Meter.BATCH_ROWS_DEFAULT, 1, Meter.BATCH_ROWS_MAX),
            settings.flag("QUEENCELL_PROXY_LINK", true),
            WarmUp.readLimitMs(settings),
            known(settings),
            policy(settings, tlsCert != null));
    checkTargets(settings, config.policy);
    settings.conclude();
    return config;
  }

  private static void checkTargets(Settings settings, EdgePolicy policy) {
    if (policy.targets().isPublic() && !policy.enforce()) {
      settings.problem("QUEENCELL_PROXY_TARGETS=public needs QUEEN_PROXY_ENFORCE=true");
    }
    if (policy.targets().isOn() && !policy.tenantHeader()) {
      settings.problem("QUEENCELL_PROXY_TARGETS needs QUEEN_PROXY_TENANT_HEADER=true");
    }
  }

  private static Path path(Settings settings, String name) {
    var text = settings.text(name, null);
    return text == null ? null : Path.of(text);
  }

  @Override
  public String toString() {
    return "ProxyConfig[" + host + ":" + port + "]";
  }

  private static Directory.Times known(Settings settings) {
    return new Directory.Times(
        settings.number("QUEENCELL_PROXY_KNOWN_TTL_MS", 30_000, 10, HOUR_MS),
        settings.number("QUEEN_PROXY_STALE_GRACE_MS", 600_000, 0, DAY_MS),
        settings.number("QUEENCELL_PROXY_STATE_RETRY_MS", 2_000, 10, HOUR_MS));
  }

  /** Four of five connections may wait in a pop; the others are for the pushes that wake them. */
  private static EdgePolicy policy(Settings settings, boolean tls) {
    int connectionsMax =
        settings.integer(
            "QUEENCELL_PROXY_MAX_CONNECTIONS",
            ProxyHeapPlan.OWN.connectionsMax(tls),
            ServerHeapPlan.CONNECTIONS_MIN,
            Integer.MAX_VALUE);
    return new EdgePolicy(
        settings.flag("QUEEN_PROXY_ENFORCE", true),
        settings.flag("QUEEN_PROXY_TENANT_HEADER", true),
        settings.flag("QUEEN_PROXY_OPERATOR_ENABLED", false),
        sharedHosts(settings.text("QUEEN_PROXY_SHARED_HOSTS", null)),
        slug(settings.text("QUEEN_PROXY_DEFAULT_CLUSTER", null)),
        settings.number("QUEEN_PROXY_MAX_BODY_BYTES", 16 * MEBIBYTE, 1, GIBIBYTE),
        settings.number("QUEEN_PROXY_MAX_BATCH_ITEMS", 10_000, 1, Integer.MAX_VALUE),
        settings.number(
            "QUEEN_PROXY_CELL_MAX_PARKED", connectionsMax * 4L / 5, 0, Integer.MAX_VALUE),
        connectionsMax,
        settings.number(
            "QUEENCELL_PROXY_IDLE_TIMEOUT_MS", Listener.IDLE_TIMEOUT_MS_DEFAULT, 1_000, DAY_MS),
        settings.number("QUEENCELL_PROXY_HSTS_S", -1, -1, Integer.MAX_VALUE),
        settings.number(
            "QUEEN_PROXY_UPSTREAM_TIMEOUT_MS", EdgePolicy.BROKER_TIMEOUT_MS_DEFAULT, 100, HOUR_MS),
        settings.number("QUEEN_PROXY_LONGPOLL_MAX_MS", 90_000, 0, HOUR_MS),
        settings.number("QUEEN_PROXY_LONGPOLL_MARGIN_MS", 10_000, 0, HOUR_MS),
        settings.number("QUEENCELL_PROXY_BROKER_WAIT_MS", 25_000, 0, HOUR_MS),
        trustedProxies(settings),
        EgressPolicy.read(settings),
        settings.isRehearsal());
  }

  private static TrustedProxies trustedProxies(Settings settings) {
    var name = "QUEENCELL_PROXY_TRUSTED_PROXIES";
    try {
      return TrustedProxies.parse(settings.text(name, "127.0.0.0/8,::1"));
    } catch (IllegalArgumentException e) {
      settings.problem(
          "%s: %s; it takes IP addresses and CIDR ranges like 10.0.0.0/8, separated by commas"
              .formatted(name, e.getMessage()));
      return TrustedProxies.parse("");
    }
  }

  private static String slug(String text) {
    return text == null ? null : text.strip().toLowerCase(Locale.ROOT);
  }

  private static Set<String> sharedHosts(String list) {
    if (list == null) {
      return Set.of();
    }
    return Arrays.stream(list.split(",", -1))
        .map(name -> name.strip().toLowerCase(Locale.ROOT))
        .filter(name -> !name.isEmpty())
        .collect(Collectors.toUnmodifiableSet());
  }

  private static URI state(Settings settings) {
    var text = settings.text("QUEENCELL_STATE_URL", "http://127.0.0.1:6720");
    try {
      var url = new URI(text);
      if ("http".equals(url.getScheme()) && url.getHost() != null) {
        return url;
      }
    } catch (URISyntaxException e) {
      // Falls through to the one message for every unusable address.
    }
    settings.problem(
        "QUEENCELL_STATE_URL is '%s'; it takes a URL like http://127.0.0.1:6720".formatted(text));
    return null;
  }

  /** Rejects unsupported settings: silently ignoring them would be worse than not starting. */
  private static void refuseUnsupported(Settings settings) {
    for (var name :
        new String[] {
          "QUEEN_PROXY_JWT_SECRET", "QUEEN_PROXY_JWT_ED25519_PEM", "QUEEN_PROXY_JWT_ED25519_PUB_PEM"
        }) {
      if (settings.text(name, null) != null) {
        settings.problem(
            name + " is set, but the tenant-state service manages sessions; set it there");
      }
    }
    if (settings.flag("QUEEN_PROXY_DEV_INSECURE", false)) {
      settings.problem(
          "QUEEN_PROXY_DEV_INSECURE is on, but this proxy always requires authentication");
    }
  }

  /** Reads the certificate; null for plain HTTP. */
  Tls openTls() {
    return tlsCert == null ? null : new Tls(tlsCert, tlsKey, nativeTls);
  }
}
