package dev.queencell.platform.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Settings;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DatabaseAddressTest {
  private static DatabaseAddress read(Map<String, String> environment) {
    var settings = new Settings(environment);
    var address = DatabaseAddress.read(settings, "PG", 5432, "db");
    settings.conclude();
    return address;
  }

  @Test
  void aHostWithoutAPortGetsTheCommonOne() {
    var address = read(Map.of("PG_HOST", "a, b:7,::1,[fd00::2]:8", "PG_PORT", "6", "PG_DB", "x?y"));
    assertEquals(List.of("a:6", "b:7", "[::1]:6", "[fd00::2]:8"), address.hosts());
    assertEquals("jdbc:postgresql://b:7/x%3Fy", address.urlOf("b:7"));
  }

  @Test
  void aRootCertificateTurnsVerificationOn() {
    assertTrue(read(Map.of("PG_SSLROOTCERT", "system")).jdbcUrl().contains("sslmode=verify-full"));
    var required = read(Map.of("PG_SSLROOTCERT", "system", "PG_SSLMODE", "require"));
    assertTrue(required.jdbcUrl().contains("sslmode=verify-ca"));
  }

  @Test
  void aSettingThatCantBeUsedIsNamed() {
    for (var hosts : List.of("a,", "a:0", "a:65536", "a/b?c", "u:p@h:1", "a,".repeat(16) + "a")) {
      assertRefused("PG_HOST", hosts);
    }
    assertRefused("PG_SSLMODE", "on");
    assertRefused("PG_SSLROOTCERT", "no-such-file");
  }

  private static void assertRefused(String name, String value) {
    var refusal = assertThrows(IllegalStateException.class, () -> read(Map.of(name, value)), value);
    assertTrue(refusal.getMessage().contains(name), refusal.getMessage());
  }

  @Test
  void theDriverGetsARootCertificateWithoutItsByteOrderMark(@TempDir Path own) throws Exception {
    var root = Files.writeString(own.resolve("root.pem"), "\uFEFF-----BEGIN");
    var url =
        DatabaseAddress.read(new Settings(Map.of("PG_SSLROOTCERT", root.toString())), "PG", 1, "d")
            .jdbcUrl();
    var given = URLDecoder.decode(url.substring(url.lastIndexOf('=') + 1), StandardCharsets.UTF_8);
    assertEquals("-----BEGIN", Files.readString(Path.of(given)));
  }
}
