package dev.queencell.platform.token;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class PemTest {
  private static final String UNREADABLE =
      "-----BEGIN DH PARAMETERS-----\n!\n-----END DH PARAMETERS-----\n";

  private static List<X509Certificate> chain;
  private static KeyPair pair;
  private static String leaf;
  private static String intermediate;
  private static String key;

  @BeforeAll
  static void write() throws GeneralSecurityException {
    var roots = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    roots.init((KeyStore) null);
    var ofJdk = ((X509TrustManager) roots.getTrustManagers()[0]).getAcceptedIssuers();
    chain = List.of(ofJdk[0], ofJdk[1]);
    pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    leaf = block("CERTIFICATE", chain.getFirst().getEncoded());
    intermediate = block("CERTIFICATE", chain.getLast().getEncoded());
    key = block("PRIVATE KEY", pair.getPrivate().getEncoded());
  }

  private static String block(String label, byte[] bytes) {
    var base64 = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes);
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n".formatted(label, base64);
  }

  @Test
  void eachPartIsFoundHoweverTheFileWasPutTogether() throws GeneralSecurityException {
    var all = leaf + intermediate + key + block("PUBLIC KEY", pair.getPublic().getEncoded());
    for (var text :
        List.of(
            all,
            all.indent(2),
            "Bag Attributes\n    localKeyID: 01\n" + all,
            UNREADABLE + all,
            intermediate.replaceAll("(?m)^", "# ") + all,
            all.replace("-\n-", "--"),
            all.replace("\n", ""),
            all.replace("\n", " "),
            all.replace("\n", "\r"),
            all.replace("\n", "\\n"),
            all.replace("\n", "\\r\\n"),
            all.replace("-----", "—–"))) {
      var pem = new Pem(text);
      assertEquals(chain, pem.certificates(), text);
      assertEquals(pair.getPrivate(), pem.privateKey(), text);
      assertEquals(pair.getPublic(), pem.publicKey(), text);
    }
  }

  @Test
  void aChainWithAnUnreadablePartIsRefusedAndItsKeyIsStillRead() throws KeyException {
    for (var part :
        List.of(
            intermediate.substring(0, 200),
            intermediate.substring(200),
            intermediate.substring(0, 200) + intermediate,
            intermediate.replace("MII", "MI*"),
            intermediate.replaceFirst("\n.*\n", "\n"),
            intermediate.replace("CERTIFICATE", "TRUSTED CERTIFICATE"),
            block("CERTIFICATE", new byte[0]))) {
      var pem = new Pem(leaf + part + key);
      assertThrows(CertificateException.class, pem::certificates, part);
      assertEquals(pair.getPrivate(), pem.privateKey());
    }
  }

  @Test
  void aRefusalOfAKeySaysWhatIsWrong() {
    var locked = "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES\n\nAAAA\n";
    Map.of(
            leaf,
            "no private key",
            key.replace("PRIVATE", "ENCRYPTED PRIVATE"),
            "passphrase",
            locked + "-----END RSA PRIVATE KEY-----",
            "passphrase",
            key.substring(0, 50),
            "lacks its END line",
            key.replace("MC", "M*"),
            "damaged",
            leaf.replace("CERTIFICATE", "PRIVATE KEY"),
            "damaged")
        .forEach((text, cause) -> {
          var refusal = assertThrows(KeyException.class, new Pem(text)::privateKey);
          assertTrue(refusal.getMessage().contains(cause), refusal::getMessage);
        });
    assertThrows(KeyException.class, new Pem(key)::publicKey);
  }
}
