package dev.queencell.http.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.http.selector.AsyncRoutes;
import io.javalin.config.RoutesConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.util.BufferUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that the same request bytes, randomly split and pipelined, get the same responses with and
 * without Jetty.
 */
@Timeout(120)
class BothWaysTest {
  private static final int CONNECTIONS = 300;
  private static final List<String> ODD_TARGETS =
      List.of(
          "/",
          "/a/",
          "/a//b",
          "/a/../b",
          "/../a",
          "/a;b",
          "/a%2Fb",
          "/a%zz",
          "/a%00",
          "/a|b",
          "/a?b=%zz",
          "/a?",
          "/a?b#c",
          "/é",
          "a",
          "http://x/a",
          "/api/v1/pop/queue/a/b",
          "/a b");
  private static final List<String> ODD_HOSTS =
      List.of("", "x:80", "x:", "x:y", ":1", "x,y", "[::1]:1", "X.y", "x y", "x\r\nHost: y");
  private static final List<String> ODD_FIELDS =
      List.of(
          "Connection: close\r\n",
          "Connection: keep-alive\r\n",
          "Upgrade: h2c\r\n",
          "A : b\r\n",
          "A: b\n",
          "A: b\r\n c\r\n",
          "A\r\n",
          "A: \0\r\n",
          "Content-Length: -1\r\n",
          "Expect: x\r\n",
          "A: " + "b".repeat(9_000) + "\r\n",
          "A: 1\r\na: 2\r\n");

  /** Responds with a description of the request as it was parsed. */
  private record Echo(boolean isDirect) implements AsyncRoutes<ConnectionExchange> {
    @Override
    public boolean begin(ConnectionExchange http) {
      if (!isDirect || http.path().equals("/thread")) {
        return false;
      }
      http.readBody((int) http.bodyBytes(), body -> respond(http, body), http::abandon);
      return true;
    }

    @Override
    public boolean serve(ConnectionExchange http) {
      try {
        respond(http, http.body().readAllBytes());
      } catch (IOException e) {
        http.abandon();
      }
      return true;
    }

    private static void respond(ConnectionExchange http, byte[] body) {
      var seen = List.of(http.method(), http.path(), "" + http.query(), http.headerValues("A"));
      var text = (seen + new String(body, ISO_8859_1)).getBytes(ISO_8859_1);
      if (body.length == 1) {
        http.sendNothing();
      } else {
        http.responseHeader("Cache-Control", "no-store").send(201, text, text.length, () -> {});
      }
    }
  }

  @Test
  void bothWaysGiveTheSameResponses() throws Exception {
    long seed = Long.getLong("seed", 1);
    var random = new Random(seed);
    try (var direct = start(true);
        var jetty = start(false)) {
      for (int i = 0; i < CONNECTIONS; i++) {
        var sent = new StringBuilder();
        for (int requests = 1 + random.nextInt(4); requests > 0; requests--) {
          sent.append(request(random));
        }
        boolean isCut = random.nextInt(5) == 0;
        sent.setLength(isCut ? 1 + random.nextInt(sent.length()) : sent.length());
        var bytes = sent.toString().getBytes(ISO_8859_1);
        UnaryOperator<String> certain = isCut ? BothWaysTest::withoutLastRefusal : text -> text;
        var ofJetty = responses(jetty, bytes, new Random(random.nextLong()));
        var ofDirect = responses(direct, bytes, new Random(random.nextLong()));
        assertEquals(
            certain.apply(ofJetty),
            certain.apply(ofDirect),
            "seed %d, connection %d".formatted(seed, i));
      }
      assertTrue(3 * direct.requestsOnThreads() < 2 * jetty.requestsOnThreads());
    }
  }

  /** Jetty does this to the buffer of one in some thousand malformed requests with a body. */
  @Test
  void bytesThatEnterAReleasedBufferReachNoOtherRequest() throws Exception {
    var buffers = new CompletableFuture<ByteBufferPool>();
    Consumer<RoutesConfig> routes =
        all ->
            all.get(
                "/",
                ctx -> {
                  var request = ServletContextRequest.getServletContextRequest(ctx.req());
                  buffers.complete(request.getComponents().getByteBufferPool());
                });
    try (var server = HttpServer.start("127.0.0.1", 0, 10, routes)) {
      responses(server, "GET / HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(ISO_8859_1), new Random(1));
      var pool = buffers.getNow(null);
      var released = pool.acquire(32 * 1024, false);
      var bytes = released.getByteBuffer();
      released.release();
      BufferUtil.append(bytes, (byte) 'x');
      assertEquals(0, pool.acquire(32 * 1024, false).remaining());
    }
  }

  /**
   * Jetty writes the 400 for a head that breaks off on one thread while it ends the output on
   * another, so either way the client may get none.
   */
  private static String withoutLastRefusal(String responses) {
    return responses.replaceFirst("(?s)HTTP/1\\.1 400 (?!.*HTTP/1\\.1 ).*", "");
  }

  private static HttpServer start(boolean isDirect) {
    var async = new HttpServer.Async(new Echo(isDirect), null, null);
    return HttpServer.start(Listener.on("127.0.0.1", 0), 1_000, _ -> {}, async);
  }

  private static String request(Random random) {
    var body = "0123456789".repeat(2_000).substring(0, pick(random, 0, List.of(1, 20, 17_000)));
    var head =
        "%s %s %s\r\nHost: %s\r\n%s"
            .formatted(
                pick(random, body.isEmpty() ? "GET" : "POST", List.of("PUT", "HEAD", "get")),
                pick(random, pick(random, "/a/b?c=d", List.of("/thread")), ODD_TARGETS),
                random.nextInt(20) > 0 ? "HTTP/1.1" : pick(random, "HTTP/1.0", List.of("HTTP/3")),
                pick(random, "x", ODD_HOSTS),
                pick(random, "", ODD_FIELDS));
    return body.length() == 20 && random.nextBoolean()
        ? head + "Transfer-Encoding: chunked\r\n\r\n14\r\n" + body + "\r\n0\r\n\r\n"
        : head + "Content-Length: " + body.length() + "\r\n\r\n" + body;
  }

  private static <T> T pick(Random random, T usual, List<T> odd) {
    return random.nextInt(6) > 0 ? usual : odd.get(random.nextInt(odd.size()));
  }

  /** All responses on a connection. A reset fails the test, since it can lose a response. */
  private static String responses(HttpServer server, byte[] bytes, Random random)
      throws IOException {
    try (var client = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      client.setTcpNoDelay(true);
      for (int at = 0; at < bytes.length; ) {
        int piece = Math.min(bytes.length - at, 1 + random.nextInt(1 << random.nextInt(14)));
        client.getOutputStream().write(bytes, at, piece);
        at += piece;
      }
      client.shutdownOutput();
      var text = new String(client.getInputStream().readAllBytes(), ISO_8859_1);
      return text.replaceAll("Date: [^\r]*", "Date");
    }
  }
}
