package dev.queencell.platform.token;

import static java.util.stream.Collectors.joining;

import dev.queencell.platform.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/**
 * A text in PEM (RFC 7468). Each method passes over the blocks of other kinds, so one file may hold
 * a key and its certificates. Line breaks may be the two characters {@code \n}, as they are where
 * an environment variable can't hold others.
 */
public record Pem(String text) {
  public static Pem read(Path file) throws IOException {
    try (var in = TextFile.openLeniently(file)) {
      return new Pem(TextFile.withoutMarks(in.readAllAsString()));
    }
  }

  /** The certificates in their order, at least one. */
  public List<X509Certificate> certificates() throws CertificateException {
    var factory = CertificateFactory.getInstance("X.509");
    var found = new ArrayList<X509Certificate>();
    try (var parser = parser()) {
      for (var block = parser.readPemObject(); block != null; block = parser.readPemObject()) {
        if (block.getType().equals(PEMParser.TYPE_CERTIFICATE)) {
          var encoded = new ByteArrayInputStream(block.getContent());
          found.add((X509Certificate) factory.generateCertificate(encoded));
        }
      }
    } catch (IOException | IllegalStateException e) {
      throw new CertificateException("its PEM is damaged: " + e.getMessage(), e);
    }
    if (found.isEmpty()) {
      throw new CertificateException("there is no certificate in PEM");
    }
    return List.copyOf(found);
  }

  /** The first private key: in PKCS #8, or in the older forms for RSA and EC. */
  public PrivateKey privateKey() throws GeneralSecurityException {
    try (var parser = parser()) {
      for (var block = parser.readObject(); block != null; block = parser.readObject()) {
        var key = block instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : block;
        if (key instanceof PrivateKeyInfo info) {
          return new JcaPEMKeyConverter().getPrivateKey(info);
        }
      }
    } catch (IOException | IllegalStateException e) {
      throw new KeyException("its PEM is damaged: " + e.getMessage(), e);
    }
    throw new KeyException("there is no private key in PEM without a passphrase");
  }

  /** The first public key. */
  public PublicKey publicKey() throws GeneralSecurityException {
    try (var parser = parser()) {
      for (var block = parser.readObject(); block != null; block = parser.readObject()) {
        if (block instanceof SubjectPublicKeyInfo info) {
          return new JcaPEMKeyConverter().getPublicKey(info);
        }
      }
    } catch (IOException | IllegalStateException e) {
      throw new KeyException("its PEM is damaged: " + e.getMessage(), e);
    }
    throw new KeyException("there is no public key in PEM");
  }

  private PEMParser parser() {
    var lines = text.replace("\\n", "\n").lines().map(String::strip);
    return new PEMParser(new StringReader(lines.collect(joining("\n"))));
  }

  /** The text may hold a key. */
  @Override
  public String toString() {
    return "Pem";
  }
}
