package dev.queencell.platform.token;

import dev.queencell.platform.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.security.KeyException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/**
 * A text in PEM (RFC 7468). Each method parses only the blocks of its own kind, so one file may
 * hold a key, its certificates and anything else. A damaged block of that kind is refused, never
 * skipped. Line breaks may be missing, or be the two characters {@code \n}, as they are where an
 * environment variable can't hold others.
 */
public record Pem(String text) {
  private static final Pattern COMMENT = Pattern.compile("(?m)^\\h*#.*");
  private static final Pattern BLANKS = Pattern.compile("[\\h\\v]+");

  private static final String NO_PRIVATE_KEY =
      "there is no private key in PEM without a passphrase";

  private record Block(String label, String base64) {
    byte[] bytes() {
      return Base64.getDecoder().decode(base64);
    }

    Object parsed() throws IOException {
      var alone = "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----".formatted(label, base64);
      try (var parser = new PEMParser(new StringReader(alone))) {
        return parser.readObject();
      }
    }
  }

  public static Pem read(Path file) throws IOException {
    try (var in = TextFile.openLeniently(file)) {
      return new Pem(TextFile.withoutMarks(in.readAllAsString()));
    }
  }

  /** The certificates in their order, at least one. */
  public List<X509Certificate> certificates() throws CertificateException {
    var factory = CertificateFactory.getInstance("X.509");
    var found = new ArrayList<X509Certificate>();
    try {
      for (var block : blocks("(?:X509 |TRUSTED )?CERTIFICATE|PKCS7")) {
        if (block.label.equals("TRUSTED CERTIFICATE") || block.label.equals("PKCS7")) {
          throw new CertificateException("convert its " + block.label + " to a plain CERTIFICATE");
        }
        var encoded = new ByteArrayInputStream(block.bytes());
        found.add((X509Certificate) factory.generateCertificate(encoded));
      }
    } catch (IOException | IllegalArgumentException e) {
      throw new CertificateException(damaged(e), e);
    }
    if (found.isEmpty()) {
      throw new CertificateException("there is no certificate in PEM");
    }
    return List.copyOf(found);
  }

  /** The first private key: in PKCS #8, or in the older forms for RSA and EC. */
  public PrivateKey privateKey() throws KeyException {
    try {
      var block =
          blocks("(?:RSA |EC )?PRIVATE KEY").stream()
              .filter(one -> !one.base64.startsWith("Proc-Type:4,ENCRYPTED"))
              .findFirst()
              .orElseThrow(() -> new KeyException(NO_PRIVATE_KEY));
      var parsed = block.parsed();
      var key = parsed instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : parsed;
      return new JcaPEMKeyConverter().getPrivateKey((PrivateKeyInfo) key);
    } catch (IOException | RuntimeException e) {
      throw new KeyException(damaged(e), e);
    }
  }

  /** The first public key. */
  public PublicKey publicKey() throws KeyException {
    try {
      var block =
          blocks("(?:RSA )?PUBLIC KEY").stream()
              .findFirst()
              .orElseThrow(() -> new KeyException("there is no public key in PEM"));
      return new JcaPEMKeyConverter().getPublicKey((SubjectPublicKeyInfo) block.parsed());
    } catch (IOException | RuntimeException e) {
      throw new KeyException(damaged(e), e);
    }
  }

  /** The blocks whose labels match a pattern. */
  private List<Block> blocks(String labels) throws IOException {
    var plain = COMMENT.matcher(text.replace("\\n", "\n").replace("\\r", "\r")).replaceAll("");
    // Any dash, since word processors replace hyphens.
    var boundary =
        Pattern.compile("\\p{Pd}{1,5}(BEGIN|END)[\\h\\v]+(" + labels + ")\\p{Pd}{1,5}")
            .matcher(plain);
    var blocks = new ArrayList<Block>();
    while (boundary.find()) {
      var label = boundary.group(2);
      int start = boundary.end();
      if (boundary.group(1).equals("END")) {
        throw new IOException("a %s lacks its BEGIN line".formatted(label));
      }
      if (!boundary.find() || !boundary.group(1).equals("END")) {
        throw new IOException("a %s lacks its END line".formatted(label));
      }
      var body = plain.substring(start, boundary.start());
      blocks.add(new Block(label, BLANKS.matcher(body).replaceAll("")));
    }
    return blocks;
  }

  private static String damaged(Exception cause) {
    return "its PEM is damaged: " + cause.getMessage();
  }

  /** The text may hold a key. */
  @Override
  public String toString() {
    return "Pem";
  }
}
