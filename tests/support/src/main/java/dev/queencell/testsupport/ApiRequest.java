package dev.queencell.testsupport;

import tools.jackson.databind.JsonNode;

/**
 * An HTTP request for {@link ApiClient}, without server and headers, so that a test can send it
 * later or twice. The factory methods turn apostrophes in a string body into double quotes; the
 * constructor keeps the body as it is.
 *
 * @param body null for none
 */
public record ApiRequest(String method, String path, String body) {
  public static ApiRequest of(String method, String path, String body) {
    return new ApiRequest(method, path, body == null ? null : body.replace('\'', '"'));
  }

  public static ApiRequest get(String path) {
    return of("GET", path, null);
  }

  public static ApiRequest delete(String path) {
    return of("DELETE", path, null);
  }

  public static ApiRequest post(String path, String body) {
    return of("POST", path, body);
  }

  public static ApiRequest post(String path, JsonNode body) {
    return new ApiRequest("POST", path, body.toString());
  }

  /** A push of texts, each with itself as transaction id. A null partition is left out. */
  public static ApiRequest push(String queue, String partition, String... texts) {
    var body = ApiResponse.JSON.createObjectNode();
    var items = body.putArray("items");
    for (var text : texts) {
      var item = items.addObject().put("queue", queue);
      if (partition != null) {
        item.put("partition", partition);
      }
      item.put("transactionId", text).put("payload", text);
    }
    return post("push", body);
  }

  /** Takes all that a test has pushed, unless the query sizes the pop itself. */
  public static ApiRequest pop(String queue, String query) {
    boolean isSized = query.contains("batch=") || query.contains("autopilot=");
    return get("pop/queue/" + queue + "?" + (isSized ? "" : "batch=200&") + query);
  }

  /** Sets a queue's options, given as a JSON object. */
  public static ApiRequest configure(String queue, String options) {
    var body = ApiResponse.JSON.createObjectNode().put("queue", queue);
    return post(
        "configure", body.set("options", ApiResponse.JSON.readTree(options.replace('\'', '"'))));
  }
}
