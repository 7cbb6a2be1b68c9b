package dev.queencell.broker;

import dev.queencell.api.warmup.WarmUp;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.SkippingHost;
import dev.queencell.broker.host.Host;
import dev.queencell.broker.http.ApiConfig;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.store.Database;
import dev.queencell.broker.store.ReadSessions;
import dev.queencell.broker.writer.RetentionConfig;
import dev.queencell.broker.writer.Terms;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.selector.ClientProbes;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.Listener;
import dev.queencell.platform.Json;
import dev.queencell.platform.process.BuildIdentity;
import dev.queencell.platform.process.OwnJar;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;
import tools.jackson.databind.JsonNode;

/** An API on an engine, and a client that speaks to it in few words. */
public final class ApiFixture implements AutoCloseable {
  static final BuildIdentity BUILD =
      new BuildIdentity("1.2.3", "abc", OwnJar.NONE, "25", List.of());
  public static final String OWN_URL = "http://own:1";

  private final BrokerApi api;
  private final GatesFixture gates;
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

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
        ClientProbes.DEFAULT);
  }

  public ApiFixture(Engine engine, ClientProbes probes) {
    this(engine, new GatesFixture(engine), true, 1 << 20, 64L << 20, null, probes);
  }

  /** With gates of its own, which it closes. */
  public ApiFixture(Engine engine, GatesFixture gates) {
    this(engine, gates, true, 64 << 20, 256L << 20, null, ClientProbes.DEFAULT);
  }

  /** Where autopilot is in a mode. */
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
      ClientProbes probes) {
    this(
        engine,
        gates,
        tenancy,
        bodyBytesMax,
        budgetBytes,
        corsOrigin,
        probes,
        ApiConfig.Autopilot.DEFAULT.mode());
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
    this.gates = gates;
    api =
        BrokerApi.start(
            Listener.bind("127.0.0.1", 0),
            new ApiConfig(
                "127.0.0.1",
                0,
                tenancy,
                bodyBytesMax,
                budgetBytes,
                30_000,
                true,
                corsOrigin,
                Set.of("listed.example"),
                new ApiConfig.Autopilot(mode, ApiConfig.Autopilot.DEFAULT.batch()),
                probes,
                1000),
            engine,
            calls(engine),
            gates.gates,
            BUILD,
            new WarmUp(0));
  }

  /** The way to the writer; to none for an engine that has no database. */
  private static WriterCalls calls(Engine engine) {
    if (engine instanceof FixtureEngine standIn && standIn.calls != null) {
      return standIn.calls;
    }
    return engine instanceof OwnerEngine cell
        ? cell.calls()
        : new WriterCalls(
            new Terms(Host.system().clock()),
            new ReadSessions(
                new Database(new DatabaseAddress("jdbc:postgresql://127.0.0.1:0/none", "", "")),
                engine.shares()));
  }

  /** The real engine, once it owns the database. */
  public static OwnerEngine engineOn(TestDatabase database) {
    return engineOn(database, UnaryOperator.identity());
  }

  /** The same on a host of the test's, with a retention that looks ten times a second. */
  public static OwnerEngine engineOn(TestDatabase database, SkippingHost host) {
    return engineOn(
        database, config -> config.with(host).with(new RetentionConfig(100, 1_000, 30, 30)));
  }

  private static OwnerEngine engineOn(TestDatabase database, UnaryOperator<EngineSetup> settings) {
    var engine =
        OwnerEngine.open(
            settings
                .apply(
                    new EngineSetup(
                        new Database(
                            new DatabaseAddress(
                                database.jdbcUrl(), database.user(), database.password())),
                        OWN_URL,
                        8 << 20,
                        8 << 20))
                .config());
    Await.until("the engine owns its database", () -> engine.role() == Engine.Role.OWNER);
    return engine;
  }

  /** What came back. */
  public record Response(int status, String body, HttpResponse<String> response) {
    public JsonNode json() {
      return Json.mapper().readTree(body);
    }

    public String header(String name) {
      return response.headers().firstValue(name).orElse(null);
    }
  }

  List<HttpServer.Route> routes() {
    return api.routes();
  }

  long requestsOnThreads() {
    return api.requestsOnThreads();
  }

  public int port() {
    return api.port();
  }

  public Response get(String path) {
    return send(request(path).GET());
  }

  public Response post(String path, String body) {
    return send(request(path).POST(BodyPublishers.ofString(body)));
  }

  Response delete(String path) {
    return send(request(path).DELETE());
  }

  public Response getAs(UUID tenant, String path) {
    return send(request(path).header("x-queen-tenant", tenant.toString()).GET());
  }

  public Response postAs(UUID tenant, String path, String body) {
    return send(
        request(path)
            .header("x-queen-tenant", tenant.toString())
            .POST(BodyPublishers.ofString(body)));
  }

  public HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port() + path));
  }

  public Response send(HttpRequest.Builder request) {
    try {
      var response = client.send(request.build(), BodyHandlers.ofString());
      return new Response(response.statusCode(), response.body(), response);
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    client.close();
    api.close();
    gates.close();
  }
}
