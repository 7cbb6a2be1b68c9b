package dev.queencell.loader.run;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.CharBuffer;
import java.util.StringJoiner;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A minimal fake broker on a loopback port, for the loader's JIT warm-up. It responds to each pop
 * with the messages of one push, and to every push and ack with a success. A real HTTP server takes
 * longer to start than the whole warm-up.
 */
final class EchoServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EchoServer.class);
  private static final String HOST = "127.0.0.1";
  private static final String LENGTH = "Content-Length: ";
  private static final int BODY_MAX_BYTES = 1 << 16;
  private static final int PUSHES_MAX = 64;
  private static final long POP_WAIT_MS = 10;

  private final ServerSocket listener;
  private final BlockingQueue<String> pushes = new ArrayBlockingQueue<>(PUSHES_MAX);

  EchoServer() throws IOException {
    listener = new ServerSocket(0, 0, InetAddress.ofLiteral(HOST));
    Thread.startVirtualThread(this::serveNext);
  }

  URI url() {
    return URI.create("http://" + HOST + ":" + listener.getLocalPort());
  }

  private void serveNext() {
    try (var socket = listener.accept()) {
      Thread.startVirtualThread(this::serveNext);
      serve(socket);
    } catch (IOException | InterruptedException | NumberFormatException e) {
      LOG.debug("a connection of the warm-up ended", e);
    }
  }

  private void serve(Socket socket) throws IOException, InterruptedException {
    var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
    int length = 0;
    for (var line = in.readLine(); line != null; line = in.readLine()) {
      if (line.startsWith(LENGTH)) {
        length = Math.clamp(Long.parseLong(line.substring(LENGTH.length())), 0, BODY_MAX_BYTES);
      } else if (line.isEmpty()) {
        var body = CharBuffer.allocate(length);
        while (body.hasRemaining()) {
          if (in.read(body) < 0) {
            return;
          }
        }
        var json = length == 0 ? pop() : rows(body.flip().toString());
        var response = "HTTP/1.1 200 OK\r\n" + LENGTH + json.length() + "\r\n\r\n" + json;
        socket.getOutputStream().write(response.getBytes(ISO_8859_1));
        length = 0;
      }
    }
  }

  private String pop() throws InterruptedException {
    var push = pushes.poll(POP_WAIT_MS, TimeUnit.MILLISECONDS);
    return push == null
        ? "{}"
        : push.replace("items", "messages")
            .replace("payload", "data")
            .replace("queue", "partitionId");
  }

  /** A row for each item of a push or a batch of acks. */
  private String rows(String body) {
    if (body.startsWith("{\"items\"") && !pushes.offer(body)) {
      LOG.debug("the warm-up's consumer is behind, and misses a push");
    }
    var rows = new StringJoiner(",", "[", "]");
    for (int at = 0; at >= 0; at = body.indexOf("},{", at + 1)) {
      rows.add("{\"status\":\"queued\",\"success\":true}");
    }
    return rows.toString();
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
