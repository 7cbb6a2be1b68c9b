package dev.queencell.loader.run;

import dev.queencell.cell.api.Api;
import dev.queencell.client.QueenTransport;
import dev.queencell.platform.token.Pem;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.apache.hc.client5.http.ssl.DefaultHostnameVerifier;
import org.apache.hc.core5.io.Closer;
import org.conscrypt.Conscrypt;

/**
 * Sets up the load generator's TLS connections, with Conscrypt where its native library loads, else
 * the JDK's, whose handshakes cost so much that the loader would saturate before the server.
 * Nothing is loaded before the first use, so a run over plain HTTP pays nothing. Thread-safe.
 */
public final class ClientTls implements QueenTransport.Tls {
  private final List<X509Certificate> trusted;
  private final boolean resumesSessions;
  private Provider provider;
  private TrustManager trustManager;
  private SSLContext context;

  /**
   * Reads the certificates to trust.
   *
   * @param file certificates of authorities, or the server's own, which is then accepted under any
   *     host name; null for the JDK's authorities
   * @param resumesSessions false gives every connection a full handshake
   */
  public ClientTls(String file, boolean resumesSessions) throws IOException {
    trusted = file == null ? List.of() : read(file);
    this.resumesSessions = resumesSessions;
  }

  private static List<X509Certificate> read(String file) throws IOException {
    try {
      return Pem.read(Path.of(file)).certificates();
    } catch (CertificateException e) {
      throw new SetupException(
          "%s is not a PEM file of certificates: %s".formatted(file, e.getMessage()));
    }
  }

  /** The implementation of TLS in use. */
  public synchronized Provider provider() {
    if (provider == null) {
      provider =
          Conscrypt.isAvailable() ? Conscrypt.newProvider() : Security.getProvider("SunJSSE");
    }
    return provider;
  }

  /** Returns a socket that takes little memory, and offers only what the client library uses. */
  @Override
  public SSLSocket handshake(Socket tcp, String host, int port) throws IOException {
    var engine = newEngine(host, port);
    engine.setUseClientMode(true);
    engine.setSSLParameters(withKeyExchange(engine.getSSLParameters()));
    if (Conscrypt.isConscrypt(engine)) {
      Conscrypt.setUseSessionTickets(engine, true);
    }
    return verified(new EngineSocket(engine, tcp), host);
  }

  /** As {@link #handshake}, with the provider's own socket, which has timeouts and all options. */
  public SSLSocket standardSocket(Socket tcp, String host, int port) throws IOException {
    var socket = (SSLSocket) context().getSocketFactory().createSocket(tcp, host, port, true);
    socket.setSSLParameters(withKeyExchange(socket.getSSLParameters()));
    if (Conscrypt.isConscrypt(socket)) {
      Conscrypt.setUseSessionTickets(socket, true);
    }
    return verified(socket, host);
  }

  /** The providers' defaults differ, and the choice decides what a handshake costs the server. */
  private static SSLParameters withKeyExchange(SSLParameters parameters) {
    parameters.setNamedGroups(new String[] {"x25519", "secp256r1", "secp384r1"});
    return parameters;
  }

  private SSLSocket verified(SSLSocket socket, String host) throws IOException {
    try {
      socket.startHandshake();
      var certificate = (X509Certificate) socket.getSession().getPeerCertificates()[0];
      if (!trusted.contains(certificate)) {
        new DefaultHostnameVerifier().verify(host, certificate);
      }
      return socket;
    } catch (IOException e) {
      // The engine's file descriptors would stay open until a garbage collection.
      Closer.closeQuietly(socket);
      throw e;
    }
  }

  private SSLEngine newEngine(String host, int port) throws IOException {
    try {
      return context().createSSLEngine(host, port);
    } catch (RuntimeException e) {
      // Conscrypt opens a pipe for each engine, and fails like this without file descriptors.
      throw new SSLException("no TLS engine: " + e.getMessage(), e);
    }
  }

  /** A context owns the session cache, so a new context has no session to resume. */
  private synchronized SSLContext context() throws IOException {
    try {
      if (trustManager == null) {
        trustManager = new JdkTrust((X509TrustManager) Api.trustManagers(trusted)[0]);
      }
      if (context == null || !resumesSessions) {
        context = SSLContext.getInstance("TLS", provider());
        context.init(new KeyManager[0], new TrustManager[] {trustManager}, null);
      }
      return context;
    } catch (GeneralSecurityException e) {
      throw new SSLException("TLS can't be set up: " + e.getMessage(), e);
    }
  }

  /**
   * A trust manager that uses the JDK's validation of certificate chains, with either TLS provider.
   */
  private record JdkTrust(X509TrustManager jdk) implements X509TrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType)
        throws CertificateException {
      // The JDK rejects Conscrypt's name for the authentication type of TLS 1.3.
      jdk.checkServerTrusted(chain, authType.equals("GENERIC") ? "UNKNOWN" : authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType)
        throws CertificateException {
      jdk.checkClientTrusted(chain, authType);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return jdk.getAcceptedIssuers();
    }
  }
}
