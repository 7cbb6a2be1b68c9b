package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.client.QueenTransportException.Failure;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests that the client reports each kind of connection failure distinctly, on raw sockets. */
class TransportFailureTest {
  private static final QueenTransport.Options SHORT =
      QueenTransport.Options.DEFAULTS.withResponseTimeoutMs(200);

  /** A fake server's action on the connection after it has read the request's headers. */
  private interface Peer {
    void meet(Socket socket) throws IOException;
  }

  private static QueenTransportException failureAgainst(Peer peer) throws IOException {
    return failureAgainst(peer, QueenTransport.Options.DEFAULTS);
  }

  private static QueenTransportException failureAgainst(Peer peer, QueenTransport.Options options)
      throws IOException {
    try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var transport =
            new QueenTransport(
                URI.create("http://127.0.0.1:" + listener.getLocalPort()), options)) {
      var released = new CompletableFuture<Void>();
      var thread =
          Thread.ofVirtual()
              .start(() -> {
                try (var socket = listener.accept()) {
                  while (socket.getInputStream().read() != '\n') {}
                  peer.meet(socket);
                  released.join();
                } catch (IOException e) {
                  // The client's end of the story is what the test looks at.
                }
              });
      try {
        return assertThrows(
            QueenTransportException.class,
            () -> transport.client(Caller.ANONYMOUS).pop(PopRequest.fromQueue("q")));
      } finally {
        released.complete(null);
        joined(thread);
      }
    }
  }

  private static void joined(Thread thread) {
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void aPortThatNobodyListensOnIsRefused() throws IOException {
    int port;
    try (var free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    try (var transport = new QueenTransport(URI.create("http://127.0.0.1:" + port))) {
      var failure =
          assertThrows(
              QueenTransportException.class,
              () -> transport.client(Caller.ANONYMOUS).pop(PopRequest.fromQueue("q")));
      assertEquals(Failure.REFUSED, failure.failure());
      assertEquals(false, failure.outcomeUnknown());
    }
  }

  @Test
  void aConnectionThatEndsBeforeTheResponseIsReset() throws IOException {
    assertEquals(Failure.RESET, failureAgainst(Socket::close).failure());
  }

  @Test
  void aConnectionThatIsCutHardIsReset() throws IOException {
    var failure =
        failureAgainst(socket -> {
          socket.setSoLinger(true, 0);
          socket.close();
        });
    assertEquals(Failure.RESET, failure.failure());
  }

  @Test
  void aResponseThatStopsInTheMiddleIsReset() throws IOException {
    var failure =
        failureAgainst(socket -> {
          socket
              .getOutputStream()
              .write(
                  "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{\"mess"
                      .getBytes(StandardCharsets.US_ASCII));
          socket.close();
        });
    assertEquals(Failure.RESET, failure.failure());
  }

  @Test
  void aResponseThatIsNoHttpIsReset() throws IOException {
    var failure =
        failureAgainst(socket -> {
          socket.getOutputStream().write("nonsense\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
          socket.close();
        });
    assertEquals(Failure.RESET, failure.failure());
  }

  @Test
  void silenceIsATimeoutWhoseOutcomeIsUnknown() throws IOException {
    var failure = failureAgainst(_ -> {}, SHORT);
    assertEquals(Failure.TIMEOUT, failure.failure());
    assertEquals(true, failure.outcomeUnknown());
  }

  @Test
  void whenAllConnectionsStayInUseTheRequestIsNeverSent() throws Exception {
    var parked = new CompletableFuture<Void>();
    var release = new CompletableFuture<Void>();
    try (var server =
            new ScriptedServer(_ -> {
              parked.complete(null);
              release.join();
              return ScriptedServer.Reply.json(200, "{}");
            });
        var transport = new QueenTransport(server.url(), SHORT.withConnectionsMax(1))) {
      var client = transport.client(Caller.ANONYMOUS);
      var first =
          CompletableFuture.runAsync(
              () -> client.pop(PopRequest.fromQueue("q").waitUpTo(60_000)),
              r -> Thread.ofVirtual().start(r));
      parked.join();
      var failure = assertThrows(QueenTransportException.class, client::queues);
      assertEquals(Failure.POOL_EXHAUSTED, failure.failure());
      assertEquals(1, transport.connectionWaits(), "the first one found a connection free");
      release.complete(null);
      first.join();
    }
  }

  @Test
  void anInterruptEndsABlockedRequest() throws Exception {
    var parked = new CompletableFuture<Void>();
    var release = new CompletableFuture<Void>();
    try (var server =
            new ScriptedServer(_ -> {
              parked.complete(null);
              release.join();
              return ScriptedServer.Reply.json(200, "{}");
            });
        var transport = new QueenTransport(server.url())) {
      var caught = new CompletableFuture<QueenTransportException>();
      var thread =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  transport
                      .client(Caller.ANONYMOUS)
                      .pop(PopRequest.fromQueue("q").waitUpTo(60_000));
                } catch (QueenTransportException e) {
                  caught.complete(e);
                }
              });
      parked.join();
      thread.interrupt();
      assertEquals(Failure.INTERRUPTED, caught.join().failure());
      release.complete(null);
    }
  }

  @Test
  void aDocumentThatIsNoJsonIsABadResponse() throws Exception {
    try (var server = new ScriptedServer(_ -> ScriptedServer.Reply.json(200, "<html>"));
        var transport = new QueenTransport(server.url())) {
      var failure = assertThrows(QueenException.class, transport.client(Caller.ANONYMOUS)::queues);
      assertEquals("bad_answer", failure.kind());
    }
  }
}
