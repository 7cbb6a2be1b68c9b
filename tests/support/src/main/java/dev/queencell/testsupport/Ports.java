package dev.queencell.testsupport;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Ports that stay free while their server has not started yet or restarts. They lie below the range
 * from which Linux serves port 0 and outgoing connections. The JVM holds the UDP port of the same
 * number until it ends, so no other caller on the machine gets that number. Thread-safe.
 */
public final class Ports {
  private static final int FIRST = 10_000;
  private static final int END = 20_000;
  private static final int TRIES = 100;

  /** The collector would close a socket that nothing refers to. */
  private static final Queue<DatagramSocket> CLAIMS = new ConcurrentLinkedQueue<>();

  private Ports() {}

  /** A TCP port on which nothing listens. */
  public static int free() {
    var loopback = InetAddress.getLoopbackAddress();
    for (int tries = 1; ; tries++) {
      int port = ThreadLocalRandom.current().nextInt(FIRST, END);
      try {
        CLAIMS.add(new DatagramSocket(port, loopback));
        new ServerSocket(port, 1, loopback).close();
        return port;
      } catch (IOException e) {
        if (tries == TRIES) {
          throw new IllegalStateException("no free port from %d to %d".formatted(FIRST, END), e);
        }
      }
    }
  }
}
