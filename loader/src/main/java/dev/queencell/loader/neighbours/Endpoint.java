package dev.queencell.loader.neighbours;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.loader.run.ClientTls;
import dev.queencell.loader.run.SetupException;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.io.support.ClassicRequestBuilder;
import org.apache.hc.core5.util.Timeout;
import tools.jackson.databind.JsonNode;

/**
 * A plain HTTP client for one server of the queue installation under test, with the headers of one
 * caller. Never retries. Thread-safe.
 */
record Endpoint(CloseableHttpClient http, ClientTls tls, URI url, Map<String, String> headers) {
  private static final String OTHER_LOOPBACK = "127.0.0.2";
  private static final String NO_RESPONSE = "no answer";
  private static final int CONNECTIONS_MAX = 1000;
  private static final int TIMEOUT_MS = 40_000;
  private static final int RECEIVE_BUFFER_BYTES = 64 * 1024;

  /** The rest of a longer response is read and dropped, to keep the loader's heap small. */
  private static final int KEPT_BYTES_MAX = 1024 * 1024;

  /**
   * An HTTP response.
   *
   * @param status 0 when the connection failed
   * @param cookie the cookie that the server set; empty for none
   */
  record Response(int status, byte[] body, String cookie) {
    boolean isOk() {
      return status / 100 == 2;
    }

    JsonNode json() {
      return Json.mapper().readTree(body);
    }

    /** The status as it is counted. */
    String outcome() {
      return status == 0 ? NO_RESPONSE : Integer.toString(status);
    }
  }

  /** Connections for endpoints; the caller closes them. */
  static CloseableHttpClient newPool(ClientTls tls) {
    var timeout = Timeout.ofMilliseconds(TIMEOUT_MS);
    var connections =
        PoolingHttpClientConnectionManagerBuilder.create()
            .setTlsSocketStrategy((tcp, host, port, _, _) -> tls.standardSocket(tcp, host, port))
            .setMaxConnTotal(CONNECTIONS_MAX)
            .setMaxConnPerRoute(CONNECTIONS_MAX)
            .setDefaultConnectionConfig(
                ConnectionConfig.custom()
                    .setConnectTimeout(timeout)
                    .setSocketTimeout(timeout)
                    .build())
            .build();
    return HttpClients.createMinimal(connections);
  }

  /** An endpoint with a new pool of connections, which the caller closes. */
  Endpoint withNewPool(URI server, Map<String, String> callerHeaders) {
    return new Endpoint(newPool(tls), tls, server, callerHeaders);
  }

  Endpoint with(String header, String value) {
    return with(Map.of(header, value));
  }

  Endpoint with(Map<String, String> further) {
    var all = new HashMap<>(headers);
    all.putAll(further);
    return new Endpoint(http, tls, url, all);
  }

  Response get(String path) {
    return call("GET", path, null);
  }

  Response post(String path, String body) {
    return call("POST", path, body.getBytes(UTF_8));
  }

  /** Sends a request; {@code body} may be null. */
  Response call(String method, String path, byte[] body) {
    var request = ClassicRequestBuilder.create(method).setUri(url + path);
    headers.forEach(request::addHeader);
    if (body != null) {
      request.setEntity(body, ContentType.APPLICATION_JSON);
    }
    try {
      return http.execute(request.build(), Endpoint::read);
    } catch (IOException | IllegalStateException e) {
      // A load's last calls may begin after the pool has closed. They get IllegalStateException.
      return new Response(0, e.toString().getBytes(UTF_8), "");
    }
  }

  /**
   * Sends a request of the set-up.
   *
   * @throws SetupException unless it succeeds
   */
  Response must(String method, String path, String body) {
    var response = call(method, path, body == null ? null : body.getBytes(UTF_8));
    if (!response.isOk()) {
      var excerpt = new String(response.body(), 0, Math.min(200, response.body().length), UTF_8);
      throw new SetupException("%s %s: %s %s".formatted(method, path, response.outcome(), excerpt));
    }
    return response;
  }

  /**
   * Sends a request on a connection of its own; returns the status as it is counted. To a server on
   * loopback the connection comes from another IP address than all others, as another machine's
   * would.
   */
  String postFromOtherAddress(String path, byte[] body) {
    try (var tcp = new Socket()) {
      if (InetAddress.getByName(url.getHost()) instanceof Inet4Address server
          && server.isLoopbackAddress()) {
        tcp.bind(new InetSocketAddress(OTHER_LOOPBACK, 0));
      }
      try (var socket = with("Connection", "close").begin(tcp, "POST", path, body.length)) {
        socket.getOutputStream().write(body);
        var response = new String(socket.getInputStream().readNBytes(KEPT_BYTES_MAX), UTF_8);
        var words = response.split(" ", 3);
        return words.length == 3 ? words[1] : NO_RESPONSE;
      }
    } catch (IOException e) {
      return NO_RESPONSE;
    }
  }

  /**
   * Connects {@code tcp} and sends only a request's head. The caller sends the body on the returned
   * socket, which has TLS if the server has, and closes {@code tcp}.
   */
  Socket begin(Socket tcp, String method, String path, int bodyBytes) throws IOException {
    var head = new StringBuilder(method + " " + path + " HTTP/1.1\r\n");
    headers.forEach((name, value) -> head.append(name).append(": ").append(value).append("\r\n"));
    head.append("Content-Length: ").append(bodyBytes).append("\r\n\r\n");
    try {
      tcp.setReceiveBufferSize(RECEIVE_BUFFER_BYTES);
      tcp.setTcpNoDelay(true);
      tcp.setSoTimeout(TIMEOUT_MS);
      tcp.connect(new InetSocketAddress(url.getHost(), url.getPort()), TIMEOUT_MS);
      var socket =
          url.getScheme().equals("https")
              ? tls.standardSocket(tcp, url.getHost(), url.getPort())
              : tcp;
      socket.getOutputStream().write(head.toString().getBytes(UTF_8));
      return socket;
    } catch (IOException e) {
      tcp.close();
      throw e;
    }
  }

  private static Response read(ClassicHttpResponse response) throws IOException {
    var body = new byte[0];
    if (response.getEntity() != null) {
      var content = response.getEntity().getContent();
      body = content.readNBytes(KEPT_BYTES_MAX);
      content.transferTo(OutputStream.nullOutputStream());
    }
    var cookie = response.getFirstHeader("Set-Cookie");
    return new Response(
        response.getCode(), body, cookie == null ? "" : cookie.getValue().split(";", 2)[0]);
  }
}
