package dev.queencell.broker.api.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.route.RouteTable;
import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.FixtureEngine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how a broker without tokens treats requests that a browser sends on behalf of web pages.
 */
class ForeignPagesTest {
  private static final String POP = "GET /api/v1/pop/queue/q?autoAck=true";
  private static final String BROWSER = "User-Agent: Mozilla/5.0; Accept-Language: en";
  private static final FixtureEngine ENGINE = new FixtureEngine();
  private static final ApiFixture API = new ApiFixture(ENGINE, false);

  @AfterAll
  static void close() {
    API.close();
  }

  @Test
  void aPageOfAnotherOriginReachesNoRoute() throws IOException {
    ENGINE.asked.clear();
    for (var route : RouteTable.all()) {
      for (var page : List.of("Sec-Fetch-Site: same-site", "Origin: http://localhost:8080")) {
        var call = route.toString().replaceAll("[{<]\\w+[}>]", "x");
        assertEquals(403, status(API, call, "localhost:6632", page), call);
      }
    }
    assertTrue(ENGINE.asked.isEmpty());
  }

  @ParameterizedTest
  @CsvSource({
    // An image, a frame or a link of another page, with and without Sec-Fetch headers.
    "localhost:6632, Sec-Fetch-Site: cross-site; Sec-Fetch-Mode: navigate, false",
    "10.0.0.1:6632, Referer: http://other.example/, false",
    "0.0.0.0:6632, " + BROWSER + ", false",
    "localhost:6632, Origin: null, false",
    // A page whose name was pointed at the broker.
    "other.example:6632, Referer: http://other.example:6632/, false",
    "other.example:6632, Origin: http://other.example:6632; X-Forwarded-For: 10.0.0.1, false",
    // The broker's own page.
    "localhost:6632, Sec-Fetch-Site: same-origin, true",
    "Listed.example:6632, Origin: http://listed.example:6632, true",
    "[::1]:6632, Origin: http://[::1]:6632, true",
    "broker:6632, Referer: http://broker:6632/console; " + BROWSER + ", true",
    "q.example, Sec-Fetch-Site: same-origin; X-Forwarded-Proto: https, true",
    // Programs: Node and PowerShell.
    "q.example, Sec-Fetch-Mode: cors; Accept-Language: *; User-Agent: node, true",
    "q.example, User-Agent: Mozilla/5.0 PowerShell/7.4, true"
  })
  void onlyProgramsAndTheBrokersOwnPagesPop(String host, String headers, boolean served)
      throws IOException {
    assertEquals(served ? 204 : 403, status(API, POP, host, headers));
  }

  @Test
  void aLinkOfAnotherPageOpensWhatChangesNothing() throws IOException {
    var link = "Sec-Fetch-Site: cross-site; Sec-Fetch-Mode: navigate";
    assertEquals(200, status(API, "GET /console", "localhost", link));
    assertEquals(200, status(API, "GET /docs", "localhost", link));
    assertEquals(403, status(API, "POST /api/v1/push", "localhost", link));
  }

  @Test
  void corsLetsItsOriginInAndNoOther() throws IOException {
    try (var open = new ApiFixture(ENGINE, false, 1 << 20, 1 << 20, "https://app.example")) {
      var site = "; Sec-Fetch-Site: cross-site";
      assertEquals(204, status(open, POP, "q.example", "Origin: https://app.example" + site));
      assertEquals(403, status(open, POP, "localhost", "Origin: https://other.example" + site));
      assertEquals(403, status(open, POP, "localhost", "Sec-Fetch-Site: cross-site"));
    }
  }

  private static int status(ApiFixture api, String call, String host, String headers)
      throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), api.port())) {
      var lines = headers.replace("; ", "\r\n");
      var head = "%s HTTP/1.1\r\nHost: %s\r\n%s\r\n\r\n".formatted(call, host, lines);
      socket.getOutputStream().write(head.getBytes(UTF_8));
      var start = new String(socket.getInputStream().readNBytes(12), UTF_8);
      return Integer.parseInt(start.substring("HTTP/1.1 ".length()));
    }
  }
}
