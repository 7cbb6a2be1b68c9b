package dev.queencell.cell.home;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.TextFile;
import dev.queencell.platform.token.Pem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CellHomeTest {
  @TempDir private Path folder;

  private CellHome home(String... lines) throws IOException {
    Files.write(folder.resolve("cell.env"), List.of(lines));
    return CellHome.read(folder);
  }

  @Test
  void settingsAreReadWithoutTheirQuotes() throws IOException {
    var home = home("QUEENCELL_CAP_WHY='asked for; \"so\"'", "QUEENCELL_PORT_BROKER='6632'");
    assertEquals("asked for; \"so\"", home.get("CAP_WHY"));
    assertEquals(6632, home.port("broker"));
    assertEquals("", home.get("NOT_THERE"));
    assertEquals(0, home.port("proxy"));
  }

  @Test
  void aLineThatIsNoSettingIsPassedOver() throws IOException {
    assertEquals("2", home("# hello", "rm -rf x", "", "QUEENCELL_CELL_CPUS='2'").get("CELL_CPUS"));
  }

  @Test
  void aSettingThatAPersonChangedIsReadAsItWasMeant() throws IOException {
    for (var line :
        List.of(
            "QUEENCELL_X=2",
            "export QUEENCELL_X = \"2\" # more",
            "\uFEFFQUEENCELL_X='2'",
            " QUEENCELL_X=2 ")) {
      assertEquals("2", home(line).get("X"), line);
    }
  }

  @Test
  void aPasswordKeepsItsBlanks() throws IOException {
    var file = Files.writeString(folder.resolve("password"), " a b \r\n");
    assertEquals(" a b ", TextFile.secret(file));
  }

  @Test
  void anExternalServerIsNoUnitOfTheCell() throws IOException {
    assertEquals(
        List.of("pg", "statepg", "state", "broker", "proxy"),
        home("QUEENCELL_PG_MODE='embedded'").units());
    assertEquals(
        List.of("statepg", "state", "broker", "proxy"),
        home("QUEENCELL_PG_MODE='external'").units());
  }

  @Test
  void aCellIsUpWhileItsMarkIsThere() throws IOException {
    var home = home();
    assertFalse(home.isUp());
    Files.createFile(folder.resolve("up"));
    assertTrue(home.isUp());
  }

  @Test
  void aFolderWithoutACellIsRefusedByName() {
    var e = assertThrows(IllegalArgumentException.class, () -> CellHome.read(folder));
    assertTrue(e.getMessage().contains(folder.toString()), e.getMessage());
  }

  @Test
  void anApostropheIsReadAsTheShellQuotesIt() throws IOException {
    assertEquals("/o'brien's", home("QUEENCELL_PG_BIN='/o'\\''brien'\\''s'").get("PG_BIN"));
  }

  @Test
  void filesAreReadWithAByteOrderMarkAndAnyLineEnd() throws Exception {
    for (var charset :
        List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
      Files.writeString(
          folder.resolve("cell.env"), "\uFEFF# ours\rQUEENCELL_CAP='none'\r", charset);
      assertEquals("none", CellHome.read(folder).get("CAP"));
      var password = Files.writeString(folder.resolve("password"), "\uFEFFsésame \r\n", charset);
      assertEquals("sésame ", TextFile.secret(password));
    }
  }

  @Test
  void aCertificateIsReadWithAByteOrderMarkAndAnyLineEnd() throws Exception {
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init((KeyStore) null);
    var known = ((X509TrustManager) trust.getTrustManagers()[0]).getAcceptedIssuers()[0];
    var pem =
        "\uFEFF-----BEGIN CERTIFICATE-----\r%s\r-----END CERTIFICATE-----\r"
            .formatted(Base64.getMimeEncoder().encodeToString(known.getEncoded()));
    var file = Files.writeString(folder.resolve("cert.pem"), pem + pem);
    assertEquals(List.of(known, known), Pem.read(file).certificates());
    try (var in = Files.newInputStream(TextFile.inUtf8(file))) {
      assertEquals(known, CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
  }
}
