package dev.queencell.http.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TrustedProxiesTest {
  private static final TrustedProxies TRUSTED =
      TrustedProxies.parse("127.0.0.0/8, ::1,10.1.0.0/20");

  private static String client(String peer, String realIp, String... forwardedFor) {
    return TRUSTED
        .client(InetAddress.ofLiteral(peer), List.of(forwardedFor), realIp)
        .getHostAddress();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "127.0.0.1 | 203.0.113.9 | 203.0.113.9",
        "127.0.0.1 | 198.51.100.1, 203.0.113.9 | 203.0.113.9",
        "127.0.0.1 | 198.51.100.1, 203.0.113.9, 10.1.15.255 | 203.0.113.9",
        "127.0.0.1 | 198.51.100.1, 203.0.113.9, 10.1.16.0 | 10.1.16.0",
        "127.0.0.1 | 203.0.113.9:5060 | 203.0.113.9",
        "::1 | 1.2.3.4, [2001:db8::7]:443 | 2001:db8:0:0:0:0:0:7",
        "127.0.0.1 | 198.51.100.1, unknown | 127.0.0.1",
        "127.0.0.1 | 198.51.100.1, | 127.0.0.1",
        "203.0.113.9 | 198.51.100.1 | 203.0.113.9",
        "10.1.2.3 | 10.1.2.4 | 10.1.2.4",
      })
  void theNearestTrustedProxysEntryCountsAndNothingToTheLeftOfIt(
      String peer, String forwardedFor, String expected) {
    assertEquals(expected, client(peer, null, forwardedFor));
  }

  @ParameterizedTest
  @CsvSource({
    "172.16.0.0/12, 172.31.255.255, true",
    "172.16.0.0/12, 172.32.0.0, false",
    "172.16.0.0/12, 44.16.0.0, false",
    "192.0.2.2/31, 192.0.2.3, true",
    "192.0.2.2, 192.0.2.3, false",
    "0.0.0.0/0, 255.0.0.1, true",
    "0.0.0.0/0, ::1, false"
  })
  void aNetworkEndsAtItsLastBit(String network, String peer, boolean isTrusted) {
    var address = InetAddress.ofLiteral(peer);
    var client = TrustedProxies.parse(network).client(address, List.of("203.0.113.9"), null);
    assertEquals(isTrusted ? InetAddress.ofLiteral("203.0.113.9") : address, client);
  }

  @Test
  void aProxyMayAppendALineOfItsOwn() {
    assertEquals("203.0.113.9", client("127.0.0.1", null, "198.51.100.1", "203.0.113.9"));
  }

  @Test
  void theOtherHeaderCountsOnlyWhereTheFirstIsMissingAndOnlyFromATrustedProxy() {
    assertEquals("203.0.113.9", client("127.0.0.1", "203.0.113.9"));
    assertEquals("203.0.113.9", client("127.0.0.1", "198.51.100.1", "203.0.113.9"));
    assertEquals("192.0.2.1", client("192.0.2.1", "198.51.100.1"));
    assertEquals("127.0.0.1", client("127.0.0.1", null));
  }

  @ParameterizedTest
  @ValueSource(strings = {"localhost", "10.0.0.0/33", "10.0.0.0/", "10.0.0.0/8/8", "::1/129", "*"})
  void whatIsNoAddressAndNoNetworkIsRefused(String entry) {
    assertThrows(IllegalArgumentException.class, () -> TrustedProxies.parse("::1," + entry));
  }
}
