package dev.queencell.http.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.queencell.http.RawClient;
import dev.queencell.http.selector.AsyncRoutes;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RequestPathTest {
  /** A service that knows one name with slashes. */
  private static String names(String method, String path) {
    return method.equals("GET") ? path.replace("queue/a//b", "queue/a%2F%2Fb") : path;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/",
        "/api/v1/push",
        "/api/v1/pop/queue/q",
        "/api/v1/pop/queue/a%2Fb%7c/partition/p",
        "/api/v1/kv/space/a/key/of/many",
        "/api/v1//push",
        "/x/../metrics",
      })
  void aPlainPathStaysAsItIs(String path) {
    for (var method : new String[] {"GET", "POST", "DELETE"}) {
      assertSame(path, RequestPath.plain(method, path, RequestPathTest::names));
    }
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '"',
      value = {
        "/a|b^c[d]e;f\\g, /a%7Cb%5Ec%5Bd%5De%3Bf%5Cg",
        "/Grüße/€😀, /Gr%C3%BC%C3%9Fe/%E2%82%AC%F0%9F%98%80",
        "/\u0001%41, /%01%41",
      })
  void whatIsNoPlainCharacterIsEncoded(String path, String plain) {
    assertEquals(plain, RequestPath.plain("GET", path, RequestPathTest::names));
  }

  @Test
  void bothWaysOfServingSeeTheSamePathWhateverTheClientWrote() throws IOException {
    AsyncRoutes<ConnectionExchange> async =
        exchange -> {
          boolean asked = "async".equals(exchange.query());
          if (asked) {
            var path = exchange.path().getBytes(StandardCharsets.UTF_8);
            exchange.send(200, path, path.length, () -> {});
          }
          return asked;
        };
    try (var server =
            HttpServer.start(
                Listener.on("127.0.0.1", 0),
                100,
                routes ->
                    routes.get(
                        "/api/v1/pop/queue/{queue}",
                        ctx ->
                            HttpServer.json(
                                ctx, 200, ctx.pathParam("queue").getBytes(StandardCharsets.UTF_8))),
                new HttpServer.Async(async, null, null),
                RequestPathTest::names);
        var client = new RawClient(server.port())) {
      var names =
          new String[][] {
            {"a|b^c[d]", "a%7Cb%5Ec%5Bd%5D"},
            {"a;b\\c", "a%3Bb%5Cc"},
            {"a//b", "a%2F%2Fb"},
            {"Gr\u00fc\u00dfe", "Gr%C3%BC%C3%9Fe"},
            {"%2E%2E", "%2E%2E"},
            {"x%0Ay%09%7F", "x%0Ay%09%7F"},
            {"a%2F..%2Fb", "a%2F..%2Fb"},
            {"+", "+"},
          };
      for (var name : names) {
        var decoded = URLDecoder.decode(name[1].replace("+", "%2B"), StandardCharsets.UTF_8);
        client.send("GET /api/v1/pop/queue/" + name[0] + "?async HTTP/1.1\r\nHost: x\r\n\r\n");
        assertEquals("HTTP/1.1 200 OK", client.line(), name[0]);
        assertEquals("/api/v1/pop/queue/" + name[1], client.body());
        client.send("GET /api/v1/pop/queue/" + name[0] + " HTTP/1.1\r\nHost: x\r\n\r\n");
        assertEquals("HTTP/1.1 200 OK", client.line(), name[0]);
        assertEquals(decoded, client.body());
      }
    }
  }
}
