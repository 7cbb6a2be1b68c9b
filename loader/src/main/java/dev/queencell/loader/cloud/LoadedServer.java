package dev.queencell.loader.cloud;

import dev.queencell.client.Caller;
import dev.queencell.client.QueenTransport;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.provision.BenchTenant;
import dev.queencell.loader.provision.TenantPlans;
import dev.queencell.loader.provision.TenantsFile;
import dev.queencell.loader.run.ClientTls;
import dev.queencell.loader.run.RunFrame;
import dev.queencell.loader.run.RunOptions;
import dev.queencell.loader.run.SetupException;
import java.io.IOException;
import java.net.URI;
import java.util.List;

/**
 * The server that a multi-tenant load is sent to (a proxy or a broker), and the tenants that the
 * load uses there.
 */
final class LoadedServer {
  private static final String HOST_SUFFIX = ".queencell.localhost";

  final boolean toProxy;
  private final RunFrame frame;
  private final Options options;
  private final URI url;
  private final String brokerToken;

  /** The target of this name, {@code proxy} or {@code broker}. */
  LoadedServer(RunFrame frame, String name) {
    this.frame = frame;
    options = frame.options;
    toProxy = name.equals("proxy");
    var proxy = frame.home.get("QUEENCELL_PROXY_URL", "http://127.0.0.1:6711");
    var broker = frame.home.get("QUEENCELL_BROKER_URL", "http://127.0.0.1:6632");
    url = URI.create(options.get(CloudOptions.URL, toProxy ? proxy : broker));
    brokerToken = toProxy ? "" : frame.brokerCaller(url.toString()).apiKey();
  }

  /** The tenants that take part. */
  List<BenchTenant> tenants() throws IOException {
    var file = frame.home.tenantsFile(options, CloudOptions.TENANTS_FILE);
    var held = TenantsFile.read(file);
    int wanted = options.get(CloudOptions.TENANTS);
    if (held.isEmpty() || held.size() < wanted) {
      throw new SetupException(
          "%s holds %d tenants; -mode provision -tenants %d creates them"
              .formatted(file, held.size(), Math.max(1, wanted)));
    }
    return wanted == 0 ? held : held.subList(0, wanted);
  }

  /** Records the tenants' plans, and opens the run's connections. */
  QueenTransport open(List<BenchTenant> tenants, int connections)
      throws IOException, InterruptedException {
    frame.recordPlans(TenantPlans.count(frame.home, tenants));
    var brokerUrl = toProxy ? frame.home.get("QUEENCELL_BROKER_URL", null) : url.toString();
    return frame.open(url.toString(), brokerUrl, proxyUrl(), connections, tls());
  }

  /** Opens the connections of a second side, after the first side's {@link #open}. */
  QueenTransport openSecond(int connections) {
    return frame.openPool(url.toString(), connections);
  }

  Caller caller(BenchTenant tenant) {
    if (toProxy) {
      return Caller.withApiKey(tenant.apiKey())
          .atHost(tenant.cluster() + HOST_SUFFIX + (url.getPort() < 0 ? "" : ":" + url.getPort()));
    }
    var named = options.get(CloudOptions.BROKER_TENANT_HEADER) ? tenant.brokerTenantUuid() : "";
    return new Caller(brokerToken, named, "");
  }

  private ClientTls tls() throws IOException {
    var file = options.get(CloudOptions.TLS_CERT);
    if (file == null && toProxy && !options.isGiven(CloudOptions.URL)) {
      file = frame.home.get("QUEENCELL_TLS_CERT", null);
    }
    return new ClientTls(file, !options.get(RunOptions.CROWD, false));
  }

  /**
   * The URL of the proxy's admin listener: the port above the tenants' port, unless the home sets
   * another. Null when the load bypasses the proxy.
   */
  private String proxyUrl() {
    if (!toProxy || url.getPort() < 0) {
      return null;
    }
    var next = Integer.toString(url.getPort() + 1);
    return options.isGiven(CloudOptions.URL)
        ? "http://" + url.getHost() + ":" + next
        : "http://127.0.0.1:" + frame.home.get("QUEENCELL_PORT_PROXY_ADMIN", next);
  }
}
