package dev.queencell.http.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HandshakesTest {
  private final BlockingQueue<String> served = new LinkedBlockingQueue<>();

  private Handshakes.Step from(String address) {
    return new Handshakes.Step(InetAddress.ofLiteral(address), () -> served.add(address));
  }

  @Test
  void aNewcomerWaitsForOneHandshakeOfEachOtherNetwork() throws InterruptedException {
    try (var handshakes = new Handshakes()) {
      for (int i = 1; i <= 100; i++) {
        handshakes.add(from("192.0.2.1"));
        handshakes.add(from("2001:db8::" + i));
      }
      var closed = from("192.0.2.2");
      handshakes.add(closed);
      handshakes.add(from("192.0.2.3"));
      handshakes.remove(closed);
      handshakes.start();
      for (var expected : List.of("192.0.2.1", "2001:db8::1", "192.0.2.3", "192.0.2.1")) {
        assertEquals(expected, served.poll(30, TimeUnit.SECONDS));
      }
    }
  }

  @Test
  void aFloodGetsHalfOfTheCpuAtFirstAndThenAFifth() {
    var share = new HandshakeShare(1, 0);
    var cpuBySecond = new double[30];
    long stepNanos = 500_000;
    for (long now = 0;
        now < 30_000_000_000L;
        now += stepNanos + share.charge(stepNanos, now + stepNanos)) {
      cpuBySecond[(int) (now / 1_000_000_000)] += (stepNanos + HandshakeShare.OVERHEAD_NANOS) / 1e9;
    }
    assertEquals(0.5, cpuBySecond[5], 0.01);
    assertEquals(0.2, cpuBySecond[15], 0.01);
    assertEquals(0.2, cpuBySecond[29], 0.01);
  }
}
