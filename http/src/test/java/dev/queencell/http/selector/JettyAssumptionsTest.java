package dev.queencell.http.selector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.http.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.net.ssl.SSLEngine;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.Invocable.InvocationType;
import org.eclipse.jetty.util.thread.strategy.AdaptiveExecutionStrategy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * What this module relies on, and Jetty does not promise. A failure after a change of Jetty's
 * version names the class that has to follow. Tests of behaviour cover the other reliances:
 *
 * <ul>
 *   <li>an incomplete write calls {@code onIncompleteFlush}: {@code AsyncRoutesTest};
 *   <li>a socket that nobody reads leaves the selector's interest: {@code SelectorInterestTest};
 *   <li>a connection reads only through its end point's {@code fill}: {@code ClientWatchTest};
 *   <li>the connection limit counts by the manager's hooks: {@code ConnectionLimitTest};
 *   <li>closing the listener ends the accepting thread: {@code HttpServerTest};
 *   <li>{@code consumeAvailable} decides whether a connection stays: {@code UnreadBodyTest};
 *   <li>an idle timeout fails a pending read or write: {@code SilentClientTest};
 *   <li>an answer reaches its end point's {@code write} before {@code Response.write} returns, and
 *       a body's chunk empties the read buffer: {@code AsyncRoutesTest};
 *   <li>a request attribute upgrades a connection: {@code LinkTest}.
 * </ul>
 */
@Timeout(60)
class JettyAssumptionsTest {
  private static final String GET = "GET / HTTP/1.1\r\nHost: x\r\n\r\n";
  private static final int SELECTORS = 3;

  /**
   * A request that waits for its answer.
   *
   * @param turn the selector in whose turn the handler ran; null outside of turns
   */
  private record Begun(Request request, Response response, Callback callback, SelectorThread turn) {
    WatchedEndPoint endPoint() {
      return WatchedEndPoint.of(request);
    }

    Connection connection() {
      return request.getConnectionMetaData().getConnection();
    }

    void answer() {
      endPoint().selector().later(() -> response.write(true, null, callback));
    }
  }

  private final BlockingQueue<Begun> begun = new LinkedBlockingQueue<>();
  private final Server server = new Server(new SelectorTurn.Threads(24));
  private final HttpConnectionFactory http = new HttpConnectionFactory();
  private final WatchedConnector connector =
      new WatchedConnector(server, SELECTORS, http, ClientProbes.DEFAULT, _ -> {});

  private int start() throws Exception {
    connector.setHost("127.0.0.1");
    server.addConnector(connector);
    server.setHandler(
        new Handler.Abstract.NonBlocking() {
          @Override
          public boolean handle(Request request, Response response, Callback callback) {
            return begun.add(new Begun(request, response, callback, SelectorTurn.current()));
          }
        });
    server.start();
    return connector.getLocalPort();
  }

  @AfterEach
  void stop() throws Exception {
    server.stop();
  }

  /** {@code Dispatcher} and every {@link AsyncRoutes} keep a request's state without locks. */
  @Test
  void aSelectorRunsANonBlockingHandlerItself() throws Exception {
    try (var client = new RawClient(start())) {
      for (int i = 0; i < 5; i++) {
        client.send(GET);
        begun.take().answer();
        client.body();
      }
      assertEquals(0, tasksHandedToOtherThreads());
    }
  }

  /** {@link SelectorTurn.Threads} recognises that task by its type, and keeps it in the turn. */
  @Test
  void anAnswerResumesItsConnectionByExecutingTheConnection() throws Exception {
    try (var client = new RawClient(start())) {
      client.send(GET + GET);
      var first = begun.take();
      var selector = first.endPoint().selector();
      first.answer();
      assertSame(selector, begun.take().turn());
    }
  }

  /** {@link SelectorThread#later} orders the steps of a request and the frames of a link. */
  @Test
  void aSelectorRunsSubmittedTasksInTheirOrder() throws Exception {
    start();
    var selector = connector.selectors().getFirst();
    var order = new ArrayList<Integer>();
    IntStream.range(0, 1_000).forEach(i -> selector.later(() -> order.add(i)));
    assertEquals(IntStream.range(0, 1_000).boxed().toList(), on(selector, () -> order));
  }

  /** {@link SelectorThread} runs its own tasks in {@code nioSelect}. */
  @Test
  void aTaskThatKeepsSubmittingItselfRunsWithoutAWakeUpAndStarvesNoSocket() throws Exception {
    try (var client = new RawClient(start())) {
      var runs = new AtomicInteger();
      var ends = new CompletableFuture<Void>();
      for (var selector : connector.selectors()) {
        selector.later(
            new Runnable() {
              @Override
              public void run() {
                if (runs.incrementAndGet() < 1_000 || begun.isEmpty()) {
                  selector.later(this);
                } else {
                  ends.complete(null);
                }
              }
            });
      }
      client.send(GET);
      ends.get();
      assertEquals("GET", begun.element().request().getMethod());
    }
  }

  /** {@link WatchedEndPoint} saves system calls by leaving out that update. */
  @Test
  void onlyUpdateKeyChangesTheInterestInASocket() throws Exception {
    try (var client = new RawClient(start())) {
      client.send(GET);
      var endPoint = begun.take().endPoint();
      var selector = endPoint.selector();
      var key = endPoint.getChannel().keyFor(selector.getSelector());
      int interest = on(selector, key::interestOps);
      assertEquals(SelectionKey.OP_READ, interest);
    }
  }

  /** A {@link ClientWatch} borrows the slot for the read interest. */
  @Test
  void theReadInterestIsFreeDuringARequestAndFailingItOnlyEmptiesIt() throws Exception {
    try (var client = new RawClient(start())) {
      client.send(GET);
      var request = begun.take();
      var endPoint = request.endPoint();
      assertFalse(on(endPoint.selector(), endPoint::isFillInterested));
      endPoint.watch(() -> {});
      assertTrue(endPoint.isFillInterested());
      endPoint.unwatch();
      assertFalse(endPoint.isFillInterested());
      request.answer();
      client.body();
      client.send(GET);
      assertSame(endPoint, begun.take().endPoint());
    }
  }

  /** {@code ConnectionShares} closes idle connections first. */
  @Test
  void aConnectionCountsARequestAtItsStartAndItsAnswerAtItsEnd() throws Exception {
    try (var client = new RawClient(start())) {
      client.send(GET);
      var request = begun.take();
      var selector = request.endPoint().selector();
      var connection = assertInstanceOf(ConnectionMetaData.class, request.connection());
      Supplier<Long> open =
          () ->
              connection.getConnection().getMessagesIn()
                  - connection.getConnection().getMessagesOut();
      assertEquals(1, on(selector, open));
      request.answer();
      assertEquals(0, on(selector, open));
    }
  }

  /** {@link WatchedConnector#register} gives each selector its own links and connections. */
  @Test
  void aSocketGoesToTheSelectorThatItsRegisteringThreadChoosesAndIsReadThere() throws Exception {
    start();
    assertEquals(SELECTORS, connector.selectors().size());
    try (var other = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      // The same one twice, since Jetty's own choice goes round.
      for (int index : List.of(2, 2, 0, 1)) {
        var selector = connector.selectors().get(index);
        var outbound = new Outbound();
        try (var channel = OutboundConnection.connect("127.0.0.1", other.getLocalPort());
            var accepted = other.accept()) {
          channel.configureBlocking(false);
          connector.register(selector, channel, outbound);
          var endPoint = outbound.opened.get();
          assertNotNull(channel.keyFor(selector.getSelector()));
          assertFalse(endPoint instanceof WatchedEndPoint, "taken for a client");
          var readable = new CompletableFuture<Void>();
          endPoint.fillInterested(
              Callback.from(
                  InvocationType.NON_BLOCKING,
                  () -> readable.complete(null),
                  readable::completeExceptionally));
          accepted.getOutputStream().write(1);
          readable.get();
          assertEquals(1, endPoint.fill(ByteBuffer.allocate(8).flip()));
        }
      }
    }
    assertEquals(0, tasksHandedToOtherThreads());
  }

  /** {@link WatchedEndPoint} keeps handshakes off the selector, and finds the socket below TLS. */
  @Test
  void aTlsConnectionWrapsTheSocketAndHasSentNothingBeforeItsHandshake(@TempDir Path folder)
      throws Exception {
    var keys = new SslContextFactory.Server();
    keys.setKeyStorePath(keyStore(folder).toString());
    keys.setKeyStorePassword("password");
    http.getHttpConfiguration().addCustomizer(new SecureRequestCustomizer(false));
    var handshakeThread = new CompletableFuture<String>();
    connector.addFirstConnectionFactory(
        new SslConnectionFactory(keys, connector.getDefaultProtocol()) {
          @Override
          protected SslConnection newSslConnection(
              Connector by, EndPoint endPoint, SSLEngine engine) {
            engine.setHandshakeApplicationProtocolSelector(
                (_, _) -> {
                  handshakeThread.complete(Thread.currentThread().getName());
                  return "";
                });
            return super.newSslConnection(by, endPoint, engine);
          }
        });
    int port = start();
    var trusting = new SslContextFactory.Client(true);
    trusting.start();
    try (var client = trusting.newSslSocket()) {
      var parameters = client.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"http/1.1"});
      client.setSSLParameters(parameters);
      client.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      client.getOutputStream().write(GET.getBytes(StandardCharsets.US_ASCII));
      var tls = assertInstanceOf(SslConnection.class, begun.take().endPoint().getConnection());
      assertEquals("tls-handshakes", handshakeThread.get());
      assertTrue(tls.getBytesOut() > 0);
      assertFalse(tls instanceof ConnectionMetaData, "ConnectionShares would count it twice");
    }
  }

  private static Path keyStore(Path folder) throws IOException, InterruptedException {
    var file = folder.resolve("keys.p12");
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-dname", "CN=localhost"));
    command.addAll(List.of("-keystore", file.toString(), "-storepass", "password"));
    var keytool = new ProcessBuilder(command).redirectErrorStream(true).start();
    var said = keytool.inputReader().readAllAsString();
    assertEquals(0, keytool.waitFor(), said);
    return file;
  }

  private long tasksHandedToOtherThreads() {
    return connector.selectors().stream()
        .map(selector -> selector.getBean(AdaptiveExecutionStrategy.class))
        .mapToLong(strategy -> strategy.getPECTasksExecuted() + strategy.getEPCTasksConsumed())
        .sum();
  }

  /** Reads a value on a selector's thread, after what that thread is doing now. */
  private static <T> T on(SelectorThread selector, Supplier<T> value) {
    return CompletableFuture.supplyAsync(value, selector::later).join();
  }

  private static final class Outbound implements OutboundConnection {
    final CompletableFuture<EndPoint> opened = new CompletableFuture<>();
    private volatile EndPoint endPoint;

    @Override
    public Connection connection(EndPoint made, Executor executor) {
      endPoint = made;
      return new AbstractConnection(made, executor) {
        @Override
        public void onFillable() {
          throw new AssertionError("the test reads with a callback of its own");
        }
      };
    }

    @Override
    public void opened() {
      opened.complete(endPoint);
    }

    @Override
    public void failed() {
      opened.completeExceptionally(new IOException("the selector did not take the socket"));
    }
  }
}
