package dev.queencell.platform.sql;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import javax.net.SocketFactory;
import jdk.net.ExtendedSocketOptions;

/**
 * The socket factory of the PostgreSQL driver. It shortens the TCP keep-alive, which then detects a
 * vanished host within 40 s and keeps an idle connection in a NAT's table; the kernel's default
 * begins after two hours. Public because the driver instantiates it by name.
 */
public final class SessionSockets extends SocketFactory {
  /** Sees the sockets of the login that runs on this thread. */
  static final ScopedValue<Listener> LISTENER = ScopedValue.newInstance();

  static final int IDLE_SECONDS = 20;
  static final int PROBE_INTERVAL_SECONDS = 5;
  static final int PROBES = 4;

  /**
   * A callback for each socket that the JDBC driver creates, before it is connected; it may reject
   * the socket by throwing.
   */
  interface Listener {
    void made(Socket socket) throws IOException;
  }

  @Override
  public Socket createSocket() throws IOException {
    var socket = new Socket();
    if (LISTENER.isBound()) {
      LISTENER.get().made(socket);
    }
    if (socket.supportedOptions().contains(ExtendedSocketOptions.TCP_KEEPIDLE)) {
      socket.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, IDLE_SECONDS);
      socket.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, PROBE_INTERVAL_SECONDS);
      socket.setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, PROBES);
    }
    return socket;
  }

  @Override
  public Socket createSocket(String host, int port) {
    throw unused();
  }

  @Override
  public Socket createSocket(InetAddress host, int port) {
    throw unused();
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress local, int localPort) {
    throw unused();
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) {
    throw unused();
  }

  private static UnsupportedOperationException unused() {
    return new UnsupportedOperationException("the driver connects its sockets itself");
  }
}
