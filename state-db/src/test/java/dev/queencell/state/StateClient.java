package dev.queencell.state;

import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiRequest;
import java.net.URI;
import java.net.http.HttpClient;
import tools.jackson.databind.node.ObjectNode;

/** Calls a running tenant-state service with the token of an operator or of the proxy. */
public final class StateClient implements AutoCloseable {
  public static final String ADMIN_TOKEN = "admin-token-of-the-test";
  public static final String EDGE_TOKEN = "edge-token-of-the-test";

  /** An HTTP response's status and body. */
  public record Response(int status, ObjectNode body) {
    public String text(String name) {
      return body.path(name).asString();
    }

    public String error() {
      return body.path("error").asString();
    }

    public String code() {
      return body.path("code").asString();
    }
  }

  private final ApiClient http;

  public StateClient(int port) {
    http = new ApiClient(HttpClient.newHttpClient(), () -> URI.create("http://127.0.0.1:" + port));
  }

  public Response post(String path, String body) {
    return call("POST", path, body, "x-queen-cp-token", ADMIN_TOKEN);
  }

  /** Reports one cluster's inventory as a proxy does. */
  public Response report(String clusterId, ObjectNode inventory) {
    var body = Json.object();
    inventory.withArrayProperty("queues");
    body.putArray("clusters").add(inventory.put("id", clusterId));
    return call("POST", "/api/edge/inventories", body.toString(), "x-queen-edge-token", EDGE_TOKEN);
  }

  public Response put(String path, String body) {
    return call("PUT", path, body, "x-queen-cp-token", ADMIN_TOKEN);
  }

  public Response get(String path) {
    return call("GET", path, null, "x-queen-cp-token", ADMIN_TOKEN);
  }

  public Response delete(String path) {
    return call("DELETE", path, null, "x-queen-cp-token", ADMIN_TOKEN);
  }

  public Response edge(String path) {
    return call("GET", path, null, "x-queen-edge-token", EDGE_TOKEN);
  }

  /** Takes the headers' names and values in turn; a null value leaves its header out. */
  public Response call(String method, String path, String body, String... headers) {
    var response = http.withAll(headers).send(new ApiRequest(method, path, body));
    return new Response(response.status(), Json.readObject(response.raw().body()));
  }

  @Override
  public void close() {
    http.close();
  }
}
