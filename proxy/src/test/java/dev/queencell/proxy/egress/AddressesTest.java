package dev.queencell.proxy.egress;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigInteger;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the address rules as functions of bytes; nothing here opens a connection. */
class AddressesTest {
  private static byte[] bytes(String literal) {
    return InetAddress.ofLiteral(literal).getAddress();
  }

  private static byte[] plus(byte[] address, int step) {
    var sum = new BigInteger(1, address).setBit(128).add(BigInteger.valueOf(step)).toByteArray();
    return Arrays.copyOfRange(sum, sum.length - address.length, sum.length);
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.0, 10.255.255.255",
    "100.64.0.0, 100.127.255.255",
    "127.0.0.0, 127.255.255.255",
    "168.63.129.16, 168.63.129.16",
    "169.254.0.0, 169.254.255.255",
    "172.16.0.0, 172.31.255.255",
    "192.0.0.0, 192.0.0.255",
    "192.0.2.0, 192.0.2.255",
    "192.31.196.0, 192.31.196.255",
    "192.52.193.0, 192.52.193.255",
    "192.88.99.0, 192.88.99.255",
    "192.168.0.0, 192.168.255.255",
    "192.175.48.0, 192.175.48.255",
    "198.18.0.0, 198.19.255.255",
    "198.51.100.0, 198.51.100.255",
    "203.0.113.0, 203.0.113.255",
    "224.0.0.0, 0.255.255.255",
    "2001::, 2001:1ff:ffff:ffff:ffff:ffff:ffff:ffff",
    "2001:db8::, 2001:db8:ffff:ffff:ffff:ffff:ffff:ffff",
    "2002::, 2002:ffff:ffff:ffff:ffff:ffff:ffff:ffff",
    "2620:4f:8000::, 2620:4f:8000:ffff:ffff:ffff:ffff:ffff",
    "3fff::, 3fff:fff:ffff:ffff:ffff:ffff:ffff:ffff",
    "4000::, 1fff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"
  })
  void aSpecialRangeIsRefusedFromItsFirstAddressToItsLast(String first, String last) {
    assertTrue(Addresses.isPublic(plus(bytes(first), -1)));
    assertFalse(Addresses.isPublic(bytes(first)));
    assertFalse(Addresses.isPublic(bytes(last)));
    assertTrue(Addresses.isPublic(plus(bytes(last), 1)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "00000000000000000000ffff", // mapped
        "000000000000000000000000", // compatible
        "0064ff9b0000000000000000", // NAT64
        "2a0000000000000000005efe", // ISATAP
        "2a0000000000000002005efe"
      })
  void anIpv4AddressInsideIpv6IsNeverPublic(String prefix) {
    assertTrue(Addresses.isPublic(HexFormat.of().parseHex("0b000001")));
    assertFalse(Addresses.isPublic(HexFormat.of().parseHex(prefix + "0b000001")));
  }

  @ParameterizedTest
  @CsvSource({
    "169.254.0.0, true",
    "169.255.0.0, false",
    "febf::1, true",
    "fec0::1, false",
    "2a00::ffff:a9fe:1, false",
    "127.0.0.1, false",
    "10.0.0.1, false"
  })
  void theModeTrustedRefusesOnlyLinkLocalAddresses(String literal, boolean isRefused) {
    var policy = new EgressPolicy(EgressPolicy.Mode.TRUSTED, null, null);
    assertEquals(isRefused, !policy.allows(InetAddress.ofLiteral(literal)));
  }

  @Test
  void aMappedLinkLocalAddressIsLinkLocal() {
    assertTrue(Addresses.isLinkLocal(HexFormat.of().parseHex("00000000000000000000ffffa9fe0001")));
  }

  @Test
  void theModePublicRefusesLoopback() {
    var policy = new EgressPolicy(EgressPolicy.Mode.PUBLIC, null, null);
    assertFalse(policy.allows(InetAddress.getLoopbackAddress()));
  }
}
