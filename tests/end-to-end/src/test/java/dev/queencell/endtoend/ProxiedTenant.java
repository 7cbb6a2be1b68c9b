package dev.queencell.endtoend;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A tenant that asks through the proxy. Bodies are written with apostrophes for quotes. */
record ProxiedTenant(String proxyUrl, String slug, String key) {
  /** The host at which the key alone names the cluster. */
  static final Map<String, String> PROXY_SETTINGS = Map.of("QUEEN_PROXY_SHARED_HOSTS", "127.0.0.1");

  static ProxiedTenant create(CellProcesses processes, String slug, String cell) {
    var made =
        processes.control(
            "POST",
            "/api/cp/bootstrap",
            json("{'tenant_slug':'" + slug + "','plan':'bench','cell':'" + cell + "'}"));
    return new ProxiedTenant(processes.proxyUrl(), slug, made.get("api_key").stringValue());
  }

  static String json(String withApostrophes) {
    return withApostrophes.replace('\'', '"');
  }

  JsonNode get(String path) {
    return send("GET", path, "");
  }

  JsonNode post(String path, String body) {
    return send("POST", path, body);
  }

  /** Pushes a text under itself as transaction id; answers the item's status. */
  String push(String queue, String text) {
    var body =
        "{'items':[{'queue':'%s','partition':'p','transactionId':'%s','payload':'%2$s'}]}"
            .formatted(queue, text);
    return post("/api/v1/push", body).at("/0/status").stringValue();
  }

  /** Takes the texts of a queue. */
  List<String> take(String queue) {
    return get("/api/v1/pop/queue/" + queue + "?autoAck=true&batch=100&wait=true&timeout=30000")
        .path("messages")
        .valueStream()
        .map(message -> message.get("data").asString())
        .toList();
  }

  /** A request that must succeed. */
  JsonNode send(String method, String path, String body) {
    var request =
        HttpRequest.newBuilder(URI.create(proxyUrl + path))
            .header("Authorization", "Bearer " + key)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json(body)));
    try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      var response = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
      assertEquals(2, response.statusCode() / 100, path + ": " + response.body());
      return JsonMapper.shared().readTree(response.body());
    }
  }
}
