package dev.queencell.client.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.queencell.client.internal.json.JsonBytes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.SocketException;
import org.junit.jupiter.api.Test;

class BoundConnectionTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @Test
  void aBoundConnectionCarriesRequestsAndLeavesItsPortFree() throws IOException {
    try (var listener = new ServerSocket(0, 0, LOOPBACK)) {
      var connection = new Connection(Proxy.NO_PROXY);
      connection.bind();
      var address = new InetSocketAddress(LOOPBACK, listener.getLocalPort());
      connection.open(address, "127.0.0.1", null, 5_000, 30_000);
      try (var served = listener.accept()) {
        served.getOutputStream().write("HTTP/1.1 204 No Content\r\n\r\n".getBytes(UTF_8));
        var request = new JsonBytes(0).asciiText("GET / HTTP/1.1\r\n\r\n");
        int requestBytes = request.length();
        assertEquals(204, connection.exchange(request, null, 0, 60_000, () -> {}).status());
        served.getInputStream().skipNBytes(requestBytes);
        connection.close();
        // A reset leaves no TIME_WAIT behind.
        assertThrows(SocketException.class, () -> served.getInputStream().read());
      }
    }
  }
}
