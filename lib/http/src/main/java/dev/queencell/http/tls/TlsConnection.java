package dev.queencell.http.tls;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.io.ByteBufferPool;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.util.BufferUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A TLS connection on one socket, extending Jetty's. It runs the key exchange on the thread of
 * {@link Handshakes}, not on a selector. It also frees a native engine when the socket closes;
 * Conscrypt would leave that of an aborted connection to a finalizer.
 */
public final class TlsConnection extends SslConnection {
  private static final Logger LOG = LoggerFactory.getLogger(TlsConnection.class);

  /** A record's header: its type, two bytes of version, and two of length (RFC 8446, 5.1). */
  private static final int HEADER_BYTES = 5;

  private static final int LENGTH_OFFSET = 3;
  private static final int ENCRYPTED_RECORD = 23;

  /** An alert in TLS 1.3: the header, two bytes, the inner type and the authentication tag. */
  private static final int ALERT_RECORD_BYTES = HEADER_BYTES + 2 + 1 + 16;

  /** The JDK's clients pad each record. */
  private static final int JDK_PADDING_BYTES = 16;

  /** Less than a full record, since the session tickets share Jetty's buffer with the first one. */
  private static final int NATIVE_WRITE_BYTES_MAX = 15 * 1024;

  private static final SSLEngineResult INCOMPLETE =
      new SSLEngineResult(
          SSLEngineResult.Status.BUFFER_UNDERFLOW, HandshakeStatus.NOT_HANDSHAKING, 0, 0);

  /** Null for an engine of the JDK. */
  private final NativeBuffers nativeBuffers;

  /** Null for a client. */
  private final Handshakes handshakes;

  private volatile Handshakes.Step step;
  private volatile boolean hasKeys;
  private boolean defersAlert;
  private volatile boolean hasDeferredAlert;

  TlsConnection(
      ByteBufferPool pool,
      Executor executor,
      EndPoint socket,
      Engines engines,
      Handshakes handshakes) {
    super(pool, executor, null, socket, engines.create(handshakes == null));
    this.nativeBuffers = engines.nativeBuffers;
    this.handshakes = handshakes;
  }

  /**
   * Whether the client's next bytes may take public-key arithmetic, for which no selector should
   * stop.
   */
  public boolean needsKeyExchange() {
    return !hasKeys;
  }

  /**
   * Processes the client's next bytes when its IP address has its turn.
   *
   * @param then runs on the handshakes' thread, unless the connection has ended
   */
  public void exchangeKeys(InetAddress peer, Runnable then) {
    step =
        new Handshakes.Step(
            peer,
            () -> {
              step = null;
              try {
                if (getSslEndPoint().fill(BufferUtil.EMPTY_BUFFER) >= 0) {
                  then.run();
                  return;
                }
              } catch (IOException | RuntimeException e) {
                LOG.debug("a TLS handshake failed: {}", e.toString());
              }
              close();
            });
    handshakes.add(step);
  }

  /**
   * Runs a read that leaves a lone record of an alert's size undecrypted. TLS 1.3 lets a client
   * close its side and still receive the response, but Conscrypt closes both sides at {@code
   * close_notify}. For the selector's thread.
   */
  public void readDeferringAlert(Runnable read) {
    defersAlert = nativeBuffers != null;
    try {
      read.run();
    } finally {
      defersAlert = false;
    }
  }

  /** Whether a record waits for the next ordinary read. */
  public boolean hasDeferredAlert() {
    return hasDeferredAlert;
  }

  /** Ends the deferral; returns whether a record had been deferred, which the caller then reads. */
  public boolean releaseAlert() {
    boolean wasDeferred = hasDeferredAlert;
    hasDeferredAlert = false;
    return wasDeferred;
  }

  @Override
  protected SSLEngineResult unwrap(SSLEngine engine, ByteBuffer input, ByteBuffer output)
      throws SSLException {
    hasDeferredAlert =
        defersAlert
            && (input.remaining() == ALERT_RECORD_BYTES
                || input.remaining() == ALERT_RECORD_BYTES + JDK_PADDING_BYTES);
    if (hasDeferredAlert) {
      return INCOMPLETE;
    }
    var result = engine.unwrap(input, output);
    if (result.getHandshakeStatus() == HandshakeStatus.FINISHED) {
      hasKeys = true;
    }
    return result;
  }

  @Override
  protected SSLEngineResult wrap(SSLEngine engine, ByteBuffer[] input, ByteBuffer output)
      throws SSLException {
    int start = output.position();
    var result =
        nativeBuffers == null ? engine.wrap(input, output) : wrapGathered(engine, input, output);
    if (!hasKeys) {
      hasKeys =
          result.getHandshakeStatus() == HandshakeStatus.FINISHED
              || hasEncryptedRecord(output, start);
    }
    return result;
  }

  /** In TLS 1.3 the server's first encrypted record follows its key exchange and its signature. */
  private static boolean hasEncryptedRecord(ByteBuffer records, int start) {
    for (int at = start;
        at + HEADER_BYTES <= records.position();
        at += HEADER_BYTES + records.getChar(at + LENGTH_OFFSET)) {
      if (records.get(at) == ENCRYPTED_RECORD) {
        return true;
      }
    }
    return false;
  }

  /** Given several buffers, Conscrypt would gather them in direct memory that the engine keeps. */
  private SSLEngineResult wrapGathered(SSLEngine engine, ByteBuffer[] input, ByteBuffer output)
      throws SSLException {
    try (var lent = nativeBuffers.take()) {
      var gathered = lent.nioBuffer();
      int length = 0;
      for (var part : input) {
        int bytes = Math.min(part.remaining(), NATIVE_WRITE_BYTES_MAX - length);
        gathered.put(length, part, part.position(), bytes);
        length += bytes;
      }
      var result = engine.wrap(gathered.limit(length), output);
      int consumed = result.bytesConsumed();
      for (var part : input) {
        int bytes = Math.min(part.remaining(), consumed);
        part.position(part.position() + bytes);
        consumed -= bytes;
      }
      return result;
    }
  }

  @Override
  public void onClose(Throwable cause) {
    super.onClose(cause);
    var waiting = step;
    if (waiting != null) {
      handshakes.remove(waiting);
    }
    if (nativeBuffers != null) {
      freeEngine();
    }
  }

  /** Conscrypt frees an engine once both sides are closed and its last output has been taken. */
  private void freeEngine() {
    var engine = getSSLEngine();
    try (var discarded = nativeBuffers.take()) {
      engine.closeOutbound();
      engine.closeInbound();
      engine.wrap(BufferUtil.EMPTY_BUFFER, discarded.nioBuffer());
    } catch (SSLException | RuntimeException e) {
      LOG.debug("a TLS engine is left to its finalizer: {}", e.toString());
    }
  }
}
