package dev.queencell.client;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.apache.hc.core5.io.Closer;

/**
 * A TCP relay to a server that forwards half-closes too, and records the bytes that clients send.
 */
final class CountingRelay implements AutoCloseable {
  private final ServerSocket listener;
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final Set<Socket> forgotten = ConcurrentHashMap.newKeySet();
  private final ByteArrayOutputStream sent = new ByteArrayOutputStream();

  CountingRelay(URI server) {
    try {
      listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Thread.startVirtualThread(() -> accept(server));
  }

  private void accept(URI server) {
    try {
      while (true) {
        var client = listener.accept();
        var upstream = new Socket(server.getHost(), server.getPort());
        sockets.addAll(List.of(client, upstream));
        Thread.startVirtualThread(() -> pass(client, upstream, sent));
        Thread.startVirtualThread(() -> pass(upstream, client, new ByteArrayOutputStream()));
      }
    } catch (IOException e) {
      close();
    }
  }

  private void pass(Socket from, Socket to, ByteArrayOutputStream copy) {
    var piece = new byte[8192];
    try {
      var in = from.getInputStream();
      for (int length = in.read(piece); length >= 0; length = in.read(piece)) {
        copy.write(piece, 0, length);
        if (!forgotten.contains(from)) {
          to.getOutputStream().write(piece, 0, length);
        }
      }
      to.shutdownOutput();
    } catch (IOException e) {
      Closer.closeQuietly(to);
    }
  }

  URI url() {
    return URI.create("http://127.0.0.1:" + listener.getLocalPort());
  }

  int connections() {
    return sockets.size() / 2;
  }

  /** Silences the connections so far, as a gateway does that has dropped them. */
  void forget() {
    forgotten.addAll(sockets);
  }

  /** How often the clients have sent this text. */
  long count(String text) {
    return Pattern.compile(text, Pattern.LITERAL)
        .matcher(sent.toString(StandardCharsets.ISO_8859_1))
        .results()
        .count();
  }

  @Override
  public void close() {
    Closer.closeQuietly(listener);
    sockets.forEach(Closer::closeQuietly);
  }
}
