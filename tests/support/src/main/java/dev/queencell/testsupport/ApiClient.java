package dev.queencell.testsupport;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import tools.jackson.databind.JsonNode;

/**
 * The tests' HTTP client for the broker, the proxy and the tenant-state service.
 *
 * <pre>{@code
 * var client = new ApiClient(broker.awaitReady()).as(tenant);
 * client.push("jobs", "p", "a", "b");
 * client.ack(client.pop("jobs", "batch=1").getFirst(), "completed");
 * assertEquals(400, client.post("configure", "{'queue':''}").status());
 * }</pre>
 *
 * <p>A path without a leading slash is relative to {@code /api/v1/}. In a body that is passed as a
 * string, apostrophes stand for double quotes. The client adds no retries and follows no redirects;
 * a failed connection throws {@link UncheckedIOException}.
 *
 * <p>Immutable and thread-safe. Methods such as {@link #as} and {@link #with} return a new client
 * that shares this client's connections, so closing one closes all of them.
 */
public class ApiClient implements AutoCloseable {
  private static final String TENANT_HEADER = "x-queen-tenant";

  private final HttpClient http;
  private final Supplier<URI> url;
  private final List<Map.Entry<String, String>> headers;
  private final Consumer<ApiResponse> check;

  /** Creates an HTTP/1.1 client of a port on the loopback address. */
  public ApiClient(int port) {
    this(URI.create("http://127.0.0.1:" + port));
  }

  /** Creates an HTTP/1.1 client of a URL without a path. */
  public ApiClient(URI url) {
    this(HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build(), () -> url);
  }

  /** Creates a client that looks up the URL for each request, and so can follow a restart. */
  public ApiClient(HttpClient http, Supplier<URI> url) {
    this(http, url, List.of(), _ -> {});
  }

  private ApiClient(
      HttpClient http,
      Supplier<URI> url,
      List<Map.Entry<String, String>> headers,
      Consumer<ApiResponse> check) {
    this.http = http;
    this.url = url;
    this.headers = headers;
    this.check = check;
  }

  /** Adds a header to every request, also if one of that name exists. A null value adds nothing. */
  public ApiClient with(String name, Object value) {
    if (value == null) {
      return this;
    }
    var all = new ArrayList<>(headers);
    all.add(Map.entry(name, value.toString()));
    return new ApiClient(http, url, all, check);
  }

  /** Adds the headers whose names and values are given in turn. */
  public ApiClient withAll(String... namesAndValues) {
    var client = this;
    for (int i = 0; i < namesAndValues.length; i += 2) {
      client = client.with(namesAndValues[i], namesAndValues[i + 1]);
    }
    return client;
  }

  /** Authenticates with an API key or a token, unless that is null. */
  public ApiClient withBearer(String token) {
    return with("Authorization", token == null ? null : "Bearer " + token);
  }

  /** Names the tenant to the broker, as the proxy does. */
  public ApiClient as(UUID tenant) {
    return with(TENANT_HEADER, tenant);
  }

  public ApiClient asNewTenant() {
    return as(UUID.randomUUID());
  }

  /** Sends the same headers to another server. */
  public ApiClient at(URI other) {
    return new ApiClient(http, () -> other, headers, check);
  }

  /** Runs assertions on every response. */
  public ApiClient checkedBy(Consumer<ApiResponse> assertions) {
    return new ApiClient(http, url, headers, assertions);
  }

  public URI url() {
    return url.get();
  }

  /** The tenant that was passed to {@link #as}. */
  public UUID tenant() {
    var header = headers.stream().filter(each -> each.getKey().equals(TENANT_HEADER)).findFirst();
    return UUID.fromString(header.orElseThrow().getValue());
  }

  public ApiResponse get(String path) {
    return send(ApiRequest.get(path));
  }

  public ApiResponse delete(String path) {
    return send(ApiRequest.delete(path));
  }

  public ApiResponse post(String path, String body) {
    return send(ApiRequest.post(path, body));
  }

  public ApiResponse post(String path, JsonNode body) {
    return send(ApiRequest.post(path, body));
  }

  /** The JSON response to a GET that must succeed. */
  public JsonNode getOk(String path) {
    return get(path).ok();
  }

  /** The JSON response to a POST that must succeed. */
  public JsonNode postOk(String path, String body) {
    return post(path, body).ok();
  }

  public JsonNode postOk(String path, JsonNode body) {
    return post(path, body).ok();
  }

  public ApiResponse send(String method, String path, String body) {
    return send(ApiRequest.of(method, path, body));
  }

  public ApiResponse send(ApiRequest request) {
    return send(toHttp(request));
  }

  /** Sends a body that is no text, or has no known length. */
  public ApiResponse sendRaw(String method, String path, BodyPublisher body) {
    return send(builder(path).method(method, body).build());
  }

  private ApiResponse send(HttpRequest request) {
    try {
      return checked(new ApiResponse(http.send(request, BodyHandlers.ofByteArray())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  public CompletableFuture<ApiResponse> sendAsync(ApiRequest request) {
    return http.sendAsync(toHttp(request), BodyHandlers.ofByteArray())
        .thenApply(response -> checked(new ApiResponse(response)));
  }

  /** Pushes texts, each with itself as transaction id, and expects 201. Returns the results. */
  public JsonNode push(String queue, String partition, String... texts) {
    return send(ApiRequest.push(queue, partition, texts)).expect(201).json();
  }

  /** Pops from a queue, and expects 200 or 204. */
  public List<Message> pop(String queue, String query) {
    return send(ApiRequest.pop(queue, query)).messages();
  }

  /** Pops by any route, and expects 200 or 204. */
  public List<Message> popPath(String path) {
    return get(path).messages();
  }

  /** Waits up to 30 s for messages, and completes up to 100. Returns their payloads as text. */
  public List<String> take(String queue) {
    return pop(queue, "autoAck=true&batch=100&wait=true&timeout=30000").stream()
        .map(message -> message.json().get("data").asString())
        .toList();
  }

  /** Acknowledges a message under its lease. Returns the result, which may be a failure. */
  public JsonNode ack(Message message, String status) {
    return ack(message.ack(status));
  }

  public JsonNode ack(String transactionId, String partitionId, String leaseId, String status) {
    var body = ApiResponse.JSON.createObjectNode().put("transactionId", transactionId);
    return ack(body.put("partitionId", partitionId).put("leaseId", leaseId).put("status", status));
  }

  /** Sends an acknowledgement that the test has built. Returns the result. */
  public JsonNode ack(JsonNode acknowledgement) {
    return post("ack", acknowledgement).json().get(0);
  }

  /** Acknowledges messages in one request, each with its own status. Returns the results. */
  public JsonNode ackBatch(List<Message> messages, String... statuses) {
    var body = ApiResponse.JSON.createObjectNode();
    var items = body.putArray("acknowledgments");
    for (int i = 0; i < messages.size(); i++) {
      items.add(messages.get(i).ack(statuses[i]));
    }
    return post("ack/batch", body).json();
  }

  /** Sets a queue's options, given as a JSON object. Returns the body, also of an error. */
  public JsonNode configure(String queue, String options) {
    return send(ApiRequest.configure(queue, options)).json();
  }

  /** Calls an action of the SQS API in its JSON protocol. */
  public ApiResponse sqs(String action, String body) {
    return with("Content-Type", "application/x-amz-json-1.0")
        .with("X-Amz-Target", "AmazonSQS." + action)
        .post("/", body);
  }

  /** The server's Prometheus page, requested without this client's headers and checks. */
  public String metrics() {
    return new ApiClient(http, url).get("/metrics/prometheus").body();
  }

  /** The value of a series on that page, given by its name and labels. */
  public OptionalDouble metric(String series) {
    return metrics()
        .lines()
        .filter(line -> line.startsWith(series + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(series.length() + 1)))
        .findFirst();
  }

  public void awaitMetric(String series, int value) {
    Await.value(series + " is " + value, () -> metric(series), OptionalDouble.of(value)::equals);
  }

  /** Waits for the requests in flight, and closes the connections. */
  @Override
  public void close() {
    http.close();
  }

  private ApiResponse checked(ApiResponse response) {
    check.accept(response);
    return response;
  }

  private HttpRequest toHttp(ApiRequest request) {
    var builder = builder(request.path());
    if (request.body() != null) {
      return builder.method(request.method(), BodyPublishers.ofString(request.body())).build();
    }
    // Only GET() and DELETE() send no Content-Length.
    return switch (request.method()) {
      case "GET" -> builder.GET().build();
      case "DELETE" -> builder.DELETE().build();
      default -> builder.method(request.method(), BodyPublishers.noBody()).build();
    };
  }

  private HttpRequest.Builder builder(String path) {
    var prefix = path.startsWith("/") ? "" : "/api/v1/";
    var builder = HttpRequest.newBuilder(URI.create(url() + prefix + path));
    headers.forEach(header -> builder.header(header.getKey(), header.getValue()));
    return builder;
  }
}
