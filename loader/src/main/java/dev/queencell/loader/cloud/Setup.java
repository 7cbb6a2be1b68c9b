package dev.queencell.loader.cloud;

import dev.queencell.client.Caller;
import dev.queencell.client.QueenException;
import dev.queencell.client.QueenTransport;
import dev.queencell.loader.fault.Fault;
import dev.queencell.loader.measure.Reason;
import dev.queencell.loader.options.BadOptionException;
import dev.queencell.loader.options.CellHome;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.provision.BenchTenant;
import dev.queencell.loader.provision.TenantsFile;
import dev.queencell.loader.run.Member;
import dev.queencell.loader.run.RunFrame;
import dev.queencell.loader.run.RunOptions;
import dev.queencell.loader.run.SetupException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;

/** Everything that must hold before a run's clock starts: tenants, connections, queues. */
final class Setup {
  /** Connections for depth queries and the like, beside pushes and pops. */
  private static final int SPARE_CONNECTIONS = 8;

  private static final String HOST_SUFFIX = ".queencell.localhost";

  private final RunFrame frame;
  private final Options options;
  private final CellHome home;
  private final boolean toProxy;
  private final URI url;

  Setup(RunFrame frame) {
    this.frame = frame;
    options = frame.options();
    home = frame.home();
    toProxy = options.get(RunOptions.TARGET).equals("proxy");
    var given = options.get(CloudOptions.URL);
    url = URI.create(given == null ? homeUrl() : given);
  }

  private String homeUrl() {
    return toProxy
        ? home.get("QUEENCELL_PROXY_URL", "http://127.0.0.1:6711")
        : home.get("QUEENCELL_BROKER_URL", "http://127.0.0.1:6632");
  }

  /** Opens the connections that this many tenants can use. */
  QueenTransport open(int tenants) throws SetupException, IOException {
    int connections =
        options.get(RunOptions.MAX_INFLIGHT)
            + tenants * options.get(CloudOptions.CONSUMERS)
            + SPARE_CONNECTIONS;
    var brokerUrl = toProxy ? home.get("QUEENCELL_BROKER_URL", null) : url.toString();
    return frame.open(url.toString(), brokerUrl, proxyUrl(), connections, trusted());
  }

  private List<Certificate> trusted() throws SetupException, IOException {
    var file = options.get(CloudOptions.TLS_CERT);
    if (file == null && toProxy && !options.isGiven(CloudOptions.URL)) {
      file = home.get("QUEENCELL_TLS_CERT", null);
    }
    if (file == null) {
      return List.of();
    }
    try (var in = Files.newInputStream(Path.of(file))) {
      var certificates = CertificateFactory.getInstance("X.509").generateCertificates(in);
      if (certificates.isEmpty()) {
        throw new CertificateException("it is empty");
      }
      return List.copyOf(certificates);
    } catch (CertificateException e) {
      throw new SetupException(
          "%s is no file of certificates in PEM: %s".formatted(file, e.getMessage()));
    }
  }

  /**
   * Where the proxy answers about itself: its admin listener, on the port above the tenants' unless
   * the home says otherwise. Null when it isn't in the path.
   */
  private String proxyUrl() {
    if (!toProxy || url.getPort() < 0) {
      return null;
    }
    var next = Integer.toString(url.getPort() + 1);
    return options.isGiven(CloudOptions.URL)
        ? "http://" + url.getHost() + ":" + next
        : "http://127.0.0.1:" + home.get("QUEENCELL_PORT_PROXY_ADMIN", next);
  }

  /**
   * Checks what only a combination of options shows.
   *
   * @throws BadOptionException naming the options
   */
  void check(int tenants) {
    if (options.get(RunOptions.FAULT).count(Fault.CROSS) > 0 && tenants < 2) {
      throw new BadOptionException("-fault takes cross with at least two tenants only");
    }
    int victim = options.get(RunOptions.FAULT_TENANT);
    if (victim >= tenants) {
      throw new BadOptionException(
          "-fault-tenant is '%d'; it takes the number of one of the %d tenants, from 0"
              .formatted(victim, tenants));
    }
    if (!toProxy
        && !options.get(CloudOptions.BROKER_TENANT_HEADER)
        && options.get(CloudOptions.SHARED_QUEUE)
        && tenants > 1) {
      throw new BadOptionException(
          "-shared-queue is 'true'; without -broker-tenant-header it takes false: all tenants would"
              + " share one queue");
    }
  }

  /** The tenants that take part. */
  List<BenchTenant> tenants() throws SetupException {
    var named = options.get(CloudOptions.TENANTS_FILE);
    var file = named == null ? home.file("tenants.json") : Path.of(named);
    List<BenchTenant> held;
    try {
      held = TenantsFile.read(file);
    } catch (IOException e) {
      throw new SetupException(Reason.of(e));
    }
    int wanted = options.get(CloudOptions.TENANTS);
    if (held.isEmpty() || held.size() < wanted) {
      throw new SetupException(
          "%s holds %d tenants; -mode provision -tenants %d makes them"
              .formatted(file, held.size(), Math.max(1, wanted)));
    }
    return wanted == 0 ? held : held.subList(0, wanted);
  }

  List<Member> members(List<BenchTenant> tenants, QueenTransport transport) {
    var members = new ArrayList<Member>();
    for (var tenant : tenants) {
      var queue = options.get(RunOptions.QUEUE);
      members.add(
          new Member(
              members.size(),
              tenant.tenant(),
              transport.client(caller(tenant)),
              options.get(CloudOptions.SHARED_QUEUE) ? queue : queue + "-" + tenant.index(),
              options.get(RunOptions.GROUP)));
    }
    return List.copyOf(members);
  }

  private Caller caller(BenchTenant tenant) {
    if (toProxy) {
      return Caller.withApiKey(tenant.apiKey())
          .atHost(tenant.cluster() + HOST_SUFFIX + (url.getPort() < 0 ? "" : ":" + url.getPort()));
    }
    return options.get(CloudOptions.BROKER_TENANT_HEADER)
        ? Caller.withTenant(tenant.brokerTenantUuid())
        : Caller.ANONYMOUS;
  }

  /** Gives every tenant's queue the run's options; proves on the way that all of them answer. */
  void configure(List<Member> members) throws SetupException {
    var queueOptions = frame.queueOptions().minPopWaitMs(options.get(CloudOptions.MIN_POP_WAIT));
    boolean skip = options.get(CloudOptions.SKIP_CONFIGURE);
    var failures = new ConcurrentSkipListMap<Integer, String>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var member : members) {
        threads.execute(
            () -> {
              try {
                if (skip) {
                  member.client().queues();
                } else {
                  member.client().configure(member.queue(), queueOptions);
                }
              } catch (QueenException e) {
                failures.put(
                    member.index(), "tenant %s: %s".formatted(member.name(), e.getMessage()));
              }
            });
      }
    }
    if (!failures.isEmpty()) {
      throw new SetupException(failures.firstEntry().getValue());
    }
  }
}
