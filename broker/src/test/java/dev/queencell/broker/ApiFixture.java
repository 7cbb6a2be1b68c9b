package dev.queencell.broker;

import dev.queencell.api.warmup.WarmUp;
import dev.queencell.broker.api.http.ApiConfig;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.ReadSessions;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.Ownership;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.selector.ClientProbes;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.Listener;
import dev.queencell.platform.process.BuildIdentity;
import dev.queencell.platform.process.OwnJar;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The broker's HTTP server on an engine in the test's JVM, and a client of that server. */
public final class ApiFixture extends ApiClient {
  static final BuildIdentity BUILD =
      new BuildIdentity("1.2.3", "abc", OwnJar.NONE, "25", List.of());
  public static final String OWN_URL = "http://own:1";

  private static final ApiConfig.Autopilot.Mode AUTOPILOT = ApiConfig.Autopilot.DEFAULT.mode();

  private final BrokerApi api;
  private final GatesFixture gates;

  public ApiFixture(Engine engine, boolean tenancy) {
    this(engine, tenancy, 1 << 20, 64L << 20, null);
  }

  public ApiFixture(
      Engine engine, boolean tenancy, int bodyBytesMax, long budgetBytes, String corsOrigin) {
    this(
        engine,
        new GatesFixture(engine),
        tenancy,
        bodyBytesMax,
        budgetBytes,
        corsOrigin,
        ClientProbes.DEFAULT,
        AUTOPILOT);
  }

  public ApiFixture(Engine engine, ClientProbes probes) {
    this(engine, new GatesFixture(engine), true, 1 << 20, 64L << 20, null, probes, AUTOPILOT);
  }

  /** Uses the given gates, and closes them when it is closed. */
  public ApiFixture(Engine engine, GatesFixture gates) {
    this(engine, gates, true, 64 << 20, 256L << 20, null, ClientProbes.DEFAULT, AUTOPILOT);
  }

  public ApiFixture(Engine engine, ApiConfig.Autopilot.Mode mode) {
    this(
        engine,
        new GatesFixture(engine),
        true,
        1 << 20,
        64L << 20,
        null,
        ClientProbes.DEFAULT,
        mode);
  }

  private ApiFixture(
      Engine engine,
      GatesFixture gates,
      boolean tenancy,
      int bodyBytesMax,
      long budgetBytes,
      String corsOrigin,
      ClientProbes probes,
      ApiConfig.Autopilot.Mode mode) {
    this(
        new BrokerApi(
            Listener.bind("127.0.0.1", 0),
            new ApiConfig(
                "127.0.0.1",
                0,
                tenancy,
                bodyBytesMax,
                budgetBytes,
                30_000,
                false,
                corsOrigin,
                Set.of("listed.example"),
                new ApiConfig.Autopilot(mode, ApiConfig.Autopilot.DEFAULT.batch()),
                probes,
                1000),
            engine,
            calls(engine),
            gates.gates,
            BUILD,
            new WarmUp(0, 0)),
        gates);
  }

  private ApiFixture(BrokerApi api, GatesFixture gates) {
    super(api.port());
    this.api = api;
    this.gates = gates;
  }

  /** The engine's writer API; for an engine without a database, one that reaches no writer. */
  private static WriterCalls calls(Engine engine) {
    if (engine instanceof FixtureEngine standIn && standIn.calls != null) {
      return standIn.calls;
    }
    return engine instanceof OwnerEngine cell
        ? cell.calls()
        : new WriterCalls(
            new Ownership(Host.system().clock()),
            new ReadSessions(
                new Database(new DatabaseAddress("jdbc:postgresql://127.0.0.1:0/none", "", "")),
                engine.shares()));
  }

  /** Opens the real engine, and waits until it owns the database. */
  public static OwnerEngine engineOn(TestDatabase database) {
    return new EngineSetup(database, 8 << 20, 8 << 20).open();
  }

  /** Opens the real engine on the test's clock, with retention running every 100 ms. */
  public static OwnerEngine engineOn(TestDatabase database, SkippingHost host) {
    return new EngineSetup(database, 8 << 20, 8 << 20).with(host).withFastRetention().open();
  }

  public List<HttpServer.Route> routes() {
    return api.server.routes();
  }

  long tenantRequests() {
    return api.tenantRequests();
  }

  public long requestsOnThreads() {
    return api.server.requestsOnThreads();
  }

  /** Opens an API without a spool or authentication, which encrypts with the cipher. */
  public static ApiFixture encrypting(Engine engine, PayloadCipher cipher) {
    return new ApiFixture(
        engine, new GatesFixture(engine, null, GatesFixture.switches(), GatesFixture.OPEN, cipher));
  }

  /** Writes a tenant's pop to a socket, and reads no response. */
  public static void sendPop(
      ApiClient client, Socket socket, String queue, String query, String header)
      throws IOException {
    var request =
        "GET /api/v1/pop/queue/%s?%s HTTP/1.1\r\nHost: localhost\r\nx-queen-tenant: %s\r\n%s\r\n\r\n"
            .formatted(queue, query, client.tenant(), header);
    socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
  }

  /** Runs a blocking request on a virtual thread. */
  public static <T> CompletableFuture<T> meanwhile(Supplier<T> call) {
    return CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
  }

  public int port() {
    return api.port();
  }

  @Override
  public void close() {
    super.close();
    api.close();
    gates.close();
  }
}
