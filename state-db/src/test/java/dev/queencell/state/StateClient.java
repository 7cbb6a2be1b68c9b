package dev.queencell.state;

import dev.queencell.platform.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import tools.jackson.databind.node.ObjectNode;

/** Calls a running service as an operator or as the edge. */
final class StateClient implements AutoCloseable {
  static final String ADMIN_TOKEN = "admin-token-of-the-test";
  static final String EDGE_TOKEN = "edge-token-of-the-test";

  /** A status and a body. */
  record Response(int status, ObjectNode body) {
    String text(String name) {
      return body.path(name).asString();
    }

    String error() {
      return body.path("error").asString();
    }

    String code() {
      return body.path("code").asString();
    }
  }

  private final String base;
  private final HttpClient http = HttpClient.newHttpClient();

  StateClient(int port) {
    base = "http://127.0.0.1:" + port;
  }

  Response post(String path, String body) {
    return call("POST", path, body, "x-queen-cp-token", ADMIN_TOKEN);
  }

  Response put(String path, String body) {
    return call("PUT", path, body, "x-queen-cp-token", ADMIN_TOKEN);
  }

  Response get(String path) {
    return call("GET", path, null, "x-queen-cp-token", ADMIN_TOKEN);
  }

  Response delete(String path) {
    return call("DELETE", path, null, "x-queen-cp-token", ADMIN_TOKEN);
  }

  Response edge(String path) {
    return call("GET", path, null, "x-queen-edge-token", EDGE_TOKEN);
  }

  /** Takes the headers' names and values in turn; a null value leaves its header out. */
  Response call(String method, String path, String body, String... headers) {
    var request = HttpRequest.newBuilder(URI.create(base + path));
    for (int i = 0; i < headers.length; i += 2) {
      if (headers[i + 1] != null) {
        request.header(headers[i], headers[i + 1]);
      }
    }
    request.method(
        method,
        body == null
            ? HttpRequest.BodyPublishers.noBody()
            : HttpRequest.BodyPublishers.ofString(body));
    try {
      var response = http.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
      return new Response(response.statusCode(), Json.readObject(response.body()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError("interrupted", e);
    }
  }

  @Override
  public void close() {
    http.close();
  }
}
