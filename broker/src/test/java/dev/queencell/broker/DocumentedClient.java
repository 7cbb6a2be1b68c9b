package dev.queencell.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.testsupport.Await;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * One tenant's client of any broker, in this process or another. It holds every answer against the
 * OpenAPI document. Bodies are written with single quotes.
 */
record DocumentedClient(ApiFixture api, OpenApi openApi, URI broker, UUID tenant) {
  DocumentedClient(ApiFixture api) {
    this(api, new OpenApi(api), URI.create("http://127.0.0.1:" + api.port()), UUID.randomUUID());
  }

  DocumentedClient at(URI other) {
    return new DocumentedClient(api, openApi, other, tenant);
  }

  ApiFixture.Response send(String method, String path, String body) {
    var uri = broker.resolve(path.startsWith("/") ? path : "/api/v1/" + path);
    var response =
        api.send(
            HttpRequest.newBuilder(uri)
                .header("x-queen-tenant", tenant.toString())
                .method(method, BodyPublishers.ofString(body.replace('\'', '"'))));
    var route =
        uri.getRawPath()
            .replaceFirst("(/queues?)/[^/]+", "$1/{queue}")
            .replaceFirst("/lease/[^/]+", "/lease/{leaseId}")
            .replaceFirst("v1/kv/.+", "v1/kv/{ns}/{key}")
            .replaceFirst("/timers/[^/]+", "/timers/{queue}")
            .replaceFirst("(/timers/[^/]+)/.+", "$1/{timerKey}")
            .replaceFirst("/queries/.+", "/queries/{name}");
    assertEquals(
        List.of(), openApi.problems(method.toLowerCase(Locale.ROOT), route, response), path);
    return response;
  }

  JsonNode post(String path, String body) {
    return success(send("POST", path, body));
  }

  JsonNode get(String path) {
    return success(send("GET", path, ""));
  }

  JsonNode delete(String path) {
    return success(send("DELETE", path, ""));
  }

  private static JsonNode success(ApiFixture.Response response) {
    assertEquals(2, response.status() / 100, response.body());
    return response.json();
  }

  /** Status and code of a POST that is refused. */
  String refusal(String path, String body) {
    var response = send("POST", path, body);
    return (response.status() + " " + response.json().path("code").asString("")).strip();
  }

  void awaitMetric(String name, int value) {
    var line = "\n" + name + " " + value + ".0\n";
    Await.until(
        line,
        () ->
            api.send(HttpRequest.newBuilder(broker.resolve("/metrics/prometheus")))
                .body()
                .contains(line));
  }

  static <T> CompletableFuture<T> meanwhile(Supplier<T> call) {
    return CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
  }

  /** One field of every element, joined by blanks. */
  static String each(JsonNode list, String field) {
    return list.valueStream()
        .map(element -> element.path(field).asString("-"))
        .collect(Collectors.joining(" "));
  }
}
