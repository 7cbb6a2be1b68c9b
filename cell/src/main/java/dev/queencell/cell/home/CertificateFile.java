package dev.queencell.cell.home;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;

/** Reads X.509 certificates from a file in PEM or DER. */
public final class CertificateFile {
  private static final String BEGIN = "-----BEGIN CERTIFICATE-----";
  private static final String END = "-----END CERTIFICATE-----";

  private CertificateFile() {}

  /** The certificates in their order. Byte order marks and keys between them are passed over. */
  public static List<X509Certificate> read(Path file) throws IOException, CertificateException {
    var bytes = Files.readAllBytes(file);
    // UTF-16 of PEM is ASCII with a zero byte beside each character.
    var text = new String(bytes, StandardCharsets.ISO_8859_1).replace("\0", "");
    var blocks = new StringBuilder();
    for (int at = text.indexOf(BEGIN); at >= 0; at = text.indexOf(BEGIN, at + 1)) {
      int end = text.indexOf(END, at);
      blocks.append(text, at, end < 0 ? text.length() : end + END.length()).append('\n');
    }
    if (!blocks.isEmpty()) {
      bytes = blocks.toString().replaceAll("\r\n?", "\n").getBytes(StandardCharsets.ISO_8859_1);
    }
    return CertificateFactory.getInstance("X.509")
        .generateCertificates(new ByteArrayInputStream(bytes))
        .stream()
        .map(X509Certificate.class::cast)
        .toList();
  }
}
