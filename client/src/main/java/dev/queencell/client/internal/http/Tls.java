package dev.queencell.client.internal.http;

import java.io.IOException;
import java.net.Socket;
import javax.net.ssl.SSLSocket;

/** Performs the TLS handshake on a connected socket, and verifies the server. */
public interface Tls {
  SSLSocket handshake(Socket tcp, String host, int port) throws IOException;
}
