package dev.queencell.loader.record;

import dev.queencell.client.Caller;
import dev.queencell.client.QueenException;
import dev.queencell.client.QueenTransport;
import dev.queencell.platform.Json;
import dev.queencell.platform.process.BuildIdentity;
import java.net.URI;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads the build versions of the loader, the broker and the proxy, for a load run's result file. A
 * server that doesn't respond, or reports no build, is null in the file and does not fail the run.
 */
public final class Builds {
  private static final QueenTransport.Options QUICK = new QueenTransport.Options(1, 1_000, 2_000);

  private Builds() {}

  /**
   * Queries the servers.
   *
   * @param brokerUrl null when it isn't known
   * @param proxyUrl the proxy's admin listener; null when the load bypasses the proxy
   */
  public static ObjectNode read(String brokerUrl, Caller atBroker, String proxyUrl) {
    var builds = Json.object();
    builds.set("loader", Json.mapper().valueToTree(BuildIdentity.read()));
    var broker = document(brokerUrl, atBroker, "/metrics");
    builds.set("broker", identity(broker));
    builds.set("postgres", postgres(broker));
    var proxy = document(proxyUrl, Caller.ANONYMOUS, "/healthz");
    builds.set("proxy", identity(proxy));
    return builds;
  }

  /** A server reports it under {@code build} or, in a short response, at the top level. */
  private static JsonNode identity(JsonNode document) {
    return document.has("commit") && !document.has("build") ? document : document.get("build");
  }

  private static JsonNode postgres(JsonNode broker) {
    var database = broker.path("database");
    var postgres = Json.object().set("version", database.get("version"));
    return database.has("version") ? postgres.set("settings", database.get("settings")) : null;
  }

  private static JsonNode document(String url, Caller caller, String path) {
    if (url == null) {
      return Json.object();
    }
    try (var transport = new QueenTransport(URI.create(url), QUICK)) {
      return Json.mapper().readTree(transport.client(caller).get(path));
    } catch (QueenException | JacksonException | IllegalArgumentException e) {
      return Json.object();
    }
  }
}
