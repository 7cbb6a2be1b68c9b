package dev.queencell.client.internal.http;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** A transport's default TLS, in which the JDK verifies the server's certificate and name. */
public final class JdkTls implements Tls {
  private final SSLSocketFactory sockets;

  /** Trusts these certificates, or the JDK's authorities if there are none. */
  public JdkTls(List<Certificate> trusted) {
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(null, trusted.isEmpty() ? null : new TrustManager[] {new Trust(trusted)}, null);
      sockets = context.getSocketFactory();
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException("the certificates can't be used: " + e.getMessage(), e);
    }
  }

  @Override
  public SSLSocket handshake(Socket tcp, String host, int port) throws IOException {
    var socket = (SSLSocket) sockets.createSocket(tcp, host, port, true);
    var parameters = socket.getSSLParameters();
    // Without this the JDK accepts a certificate of any name.
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  /** The JDK's checks, except that a server whose own certificate is trusted may have any name. */
  private static final class Trust extends X509ExtendedTrustManager {
    private final List<Certificate> trusted;
    private final X509ExtendedTrustManager jdk;

    Trust(List<Certificate> trusted) throws GeneralSecurityException, IOException {
      var store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (var certificate : trusted) {
        store.setCertificateEntry("trusted-" + store.size(), certificate);
      }
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      this.trusted = List.copyOf(trusted);
      jdk = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
        throws CertificateException {
      if (trusted.contains(chain[0])) {
        // The name to check comes from the socket.
        jdk.checkServerTrusted(chain, authType);
      } else {
        jdk.checkServerTrusted(chain, authType, socket);
      }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
        throws CertificateException {
      jdk.checkServerTrusted(chain, authType, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType)
        throws CertificateException {
      jdk.checkServerTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
        throws CertificateException {
      jdk.checkClientTrusted(chain, authType, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
        throws CertificateException {
      jdk.checkClientTrusted(chain, authType, engine);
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
