package dev.queencell.proxy;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;

/** Reads one request per connection, sends fixed bytes and closes. */
public final class ScriptedBroker implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final AtomicInteger requests = new AtomicInteger();
  private final byte[] response;

  public ScriptedBroker(String response) throws IOException {
    this.response = response.getBytes(StandardCharsets.US_ASCII);
    Thread.ofVirtual().start(this::serve);
  }

  public int port() {
    return listener.getLocalPort();
  }

  public int requests() {
    return requests.get();
  }

  private void serve() {
    while (!listener.isClosed()) {
      try (var socket = listener.accept()) {
        serve(socket);
      } catch (IOException e) {
        // Closed, or the other side has gone.
      }
    }
  }

  private void serve(Socket socket) throws IOException {
    var in =
        new BufferedReader(
            new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
    int length = 0;
    var line = in.readLine();
    // Whether it is well is none of a test's requests.
    if (line == null || !line.endsWith("HTTP/1.1") || line.startsWith("GET /health ")) {
      return;
    }
    for (; line != null && !line.isEmpty(); line = in.readLine()) {
      if (line.regionMatches(true, 0, "content-length:", 0, 15)) {
        length = Integer.parseInt(line.substring(15).strip());
      }
    }
    for (int i = 0; i < length; i++) {
      in.read();
    }
    requests.incrementAndGet();
    socket.getOutputStream().write(response);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
