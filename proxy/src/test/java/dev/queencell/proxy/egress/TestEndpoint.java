package dev.queencell.proxy.egress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/**
 * A tenant's endpoint on loopback, whose handler writes the exact bytes of its responses. It is its
 * own egress proxy too: it grants any {@code CONNECT}, and then serves the tunnel itself.
 */
public final class TestEndpoint implements AutoCloseable {
  /** A request, with its header names in lower case. */
  public record Call(String line, Map<String, String> headers, String body) {
    public String header(String name) {
      return headers.get(name);
    }
  }

  /** Writes a response. An exception closes the connection. */
  public interface Handler {
    void respond(Call call, OutputStream out) throws Exception;
  }

  /** A self-signed certificate for {@code localhost}, and a server's context that has it. */
  public record Identity(Path certificate, SSLContext context) {
    public static Identity make(Path folder)
        throws IOException, GeneralSecurityException, InterruptedException {
      var file = folder.resolve("endpoint.p12");
      var command = new ArrayList<String>();
      command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
      command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-dname", "CN=endpoint"));
      command.addAll(List.of("-ext", "san=dns:localhost", "-storepass", "unguarded"));
      command.addAll(List.of("-keystore", file.toString()));
      new ProcessBuilder(command).start().waitFor();
      var store = KeyStore.getInstance(file.toFile(), "unguarded".toCharArray());
      var keys = KeyManagerFactory.getInstance("PKIX");
      keys.init(store, "unguarded".toCharArray());
      var context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), null, null);
      var encoded =
          Base64.getMimeEncoder().encodeToString(store.getCertificate("mykey").getEncoded());
      var pem = "-----BEGIN CERTIFICATE-----\n" + encoded + "\n-----END CERTIFICATE-----\n";
      return new Identity(Files.writeString(folder.resolve("endpoint.pem"), pem), context);
    }
  }

  private static final int TLS_HANDSHAKE = 22;

  private final ServerSocket server;
  private final Identity identity;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private final AtomicInteger accepted = new AtomicInteger();
  private final List<Call> calls = new CopyOnWriteArrayList<>();
  private final List<String> tunnels = new CopyOnWriteArrayList<>();
  private volatile Handler handler = (_, out) -> out.write(response(204, ""));

  /**
   * @param identity for clients that begin TLS; null for none
   */
  public TestEndpoint(Identity identity) {
    this.identity = identity;
    try {
      server = new ServerSocket(0, 512, InetAddress.ofLiteral("127.0.0.1"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Thread.ofVirtual().start(this::accept);
  }

  /** The bytes of a whole response; each header is a line without its end. */
  public static byte[] response(int status, String body, String... headers) {
    var head = new StringBuilder("HTTP/1.1 " + status + " X\r\n");
    List.of(headers).forEach(header -> head.append(header).append("\r\n"));
    return (head + "Content-Length: " + body.getBytes(UTF_8).length + "\r\n\r\n" + body)
        .getBytes(UTF_8);
  }

  public void handle(Handler next) {
    handler = next;
  }

  public int port() {
    return server.getLocalPort();
  }

  public String url(String path) {
    return "http://127.0.0.1:" + port() + path;
  }

  public List<Call> calls() {
    return List.copyOf(calls);
  }

  /** The request lines of the tunnels that were granted. */
  public List<String> tunnels() {
    return List.copyOf(tunnels);
  }

  public int connections() {
    return accepted.get();
  }

  private void accept() {
    try {
      while (true) {
        var socket = server.accept();
        accepted.incrementAndGet();
        open.add(socket);
        Thread.ofVirtual().start(() -> serve(socket));
      }
    } catch (IOException e) {
      // The endpoint was closed.
    }
  }

  private void serve(Socket socket) {
    try (socket) {
      socket.setTcpNoDelay(true);
      var in = new BufferedInputStream(socket.getInputStream());
      in.mark(1);
      int first = in.read();
      in.reset();
      if (first == 'C') {
        tunnels.add(read(in).line);
        socket.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
      }
      if (first == 'C' || first == TLS_HANDSHAKE) {
        var early = new ByteArrayInputStream(in.readNBytes(in.available()));
        var tls = identity.context.getSocketFactory().createSocket(socket, early, true);
        converse(new BufferedInputStream(tls.getInputStream()), tls.getOutputStream());
      } else {
        converse(in, socket.getOutputStream());
      }
    } catch (Exception e) {
      // The client or the handler has ended the connection.
    } finally {
      open.remove(socket);
    }
  }

  private void converse(InputStream in, OutputStream out) throws Exception {
    while (!server.isClosed()) {
      var call = read(in);
      calls.add(call);
      handler.respond(call, out);
    }
  }

  private static Call read(InputStream in) throws IOException {
    var first = line(in);
    var headers = new HashMap<String, String>();
    for (var line = line(in); !line.isEmpty(); line = line(in)) {
      var parts = line.split(":", 2);
      headers.put(parts[0].toLowerCase(Locale.ROOT), parts[1].strip());
    }
    var body = in.readNBytes(Integer.parseInt(headers.getOrDefault("content-length", "0")));
    return new Call(first, headers, new String(body, UTF_8));
  }

  private static String line(InputStream in) throws IOException {
    var line = new ByteArrayOutputStream();
    for (int one = in.read(); one != '\n'; one = in.read()) {
      if (one < 0) {
        throw new EOFException();
      }
      line.write(one);
    }
    return line.toString(ISO_8859_1).strip();
  }

  /** Closes the connections, and goes on listening. */
  public void hangUp() throws IOException {
    for (var socket : open) {
      socket.close();
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    hangUp();
  }
}
