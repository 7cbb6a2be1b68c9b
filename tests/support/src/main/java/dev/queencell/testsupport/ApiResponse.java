package dev.queencell.testsupport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** An HTTP response that {@link ApiClient} has received, with accessors and assertions. */
public record ApiResponse(HttpResponse<byte[]> raw) {
  static final JsonMapper JSON = JsonMapper.shared();

  public int status() {
    return raw.statusCode();
  }

  /** The first header of a name; null if there is none. */
  public String header(String name) {
    return raw.headers().firstValue(name).orElse(null);
  }

  public String body() {
    return new String(raw.body(), StandardCharsets.UTF_8);
  }

  /** The body as JSON; a missing node if the body is empty. */
  public JsonNode json() {
    return JSON.readTree(body());
  }

  /** Asserts the status. */
  public ApiResponse expect(int status) {
    assertEquals(status, status(), this::toString);
    return this;
  }

  /** Asserts a 2xx status, and returns the body as JSON. */
  public JsonNode ok() {
    assertEquals(2, status() / 100, this::toString);
    return json();
  }

  /** The messages of a pop, which must have status 200, or 204 for none. */
  public List<Message> messages() {
    return status() == 204
        ? List.of()
        : expect(200).json().get("messages").valueStream().map(Message::new).toList();
  }

  /** Status and error code, such as {@code 403 quota_exceeded}; without a code only the status. */
  public String refusal() {
    return (status() + " " + json().path("code").asString("")).strip();
  }

  @Override
  public String toString() {
    return raw + " " + body();
  }
}
