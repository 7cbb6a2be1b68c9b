package dev.queencell.http.link;

import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.http.selector.ClientEndPoint;
import dev.queencell.http.selector.SelectorConnector;
import dev.queencell.http.selector.SelectorThread;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.server.Connector;

/**
 * The server side of a link, the multiplexed connection from proxy to broker. It passes each
 * request to the non-blocking {@link AsyncRoutes}; if they decline it, the client is instructed to
 * resend it over plain HTTP.
 */
public final class LinkServer extends LinkEnd {
  /**
   * The callbacks by which an HTTP server receives the requests of its multiplexed links, and
   * tracks the opening and closing of those links.
   */
  public interface Handler {
    /** Begins a request; false when the client must resend it over HTTP. */
    boolean begin(AsyncExchange exchange);

    /** See {@link AsyncRoutes#burst}. */
    Runnable burst();

    /** A request that was begun has completed. */
    void ended();

    /** Chooses the selector that is to serve a new link. */
    SelectorThread place(List<SelectorThread> selectors);

    void opened(LinkServer link);

    void closed(LinkServer link);
  }

  private final Handler handler;
  private volatile boolean shutdownAnnounced;

  /** The remaining flow-control credit from the client; may be a little below 0. */
  private long creditBytes;

  private final Map<Integer, LinkExchange> open = new HashMap<>();

  private LinkServer(ClientEndPoint endPoint, Connector connector, Handler handler) {
    super(endPoint, connector.getExecutor(), endPoint.selector(), connector.getScheduler());
    this.handler = handler;
  }

  /** Whether a request is an upgrade to a link. */
  public static boolean isUpgradeRequest(String method, String path, HttpFields fields) {
    return HttpMethod.GET.is(method)
        && PATH.equals(path)
        && PROTOCOL.equals(fields.get(HttpHeader.UPGRADE));
  }

  /**
   * Accepts an upgrade request and turns its connection into a link; false when the client has
   * gone.
   */
  public static boolean upgrade(
      ClientEndPoint socket, SelectorConnector connector, Handler handler) {
    var response = "HTTP/1.1 101 Switching Protocols\r\n" + UPGRADE_HEADERS + "\r\n";
    try {
      // These few bytes fit the socket's buffer if the client has read its earlier responses.
      if (!socket.flush(ByteBuffer.wrap(response.getBytes(StandardCharsets.US_ASCII)))) {
        return false;
      }
    } catch (IOException e) {
      return false;
    }
    connector.upgrade(
        socket,
        handler.place(connector.selectors()),
        placed -> new LinkServer(placed, connector, handler));
    return true;
  }

  /** Whether a selector serves this link. */
  public boolean isOn(SelectorThread other) {
    return selector.equals(other);
  }

  @Override
  public void onOpen() {
    super.onOpen();
    handler.opened(this);
  }

  @Override
  Runnable burst() {
    return handler.burst();
  }

  @Override
  void frame(Kind kind, int number, ByteBuffer content) throws IOException {
    var exchange = open.get(number);
    switch (kind) {
      case REQUEST -> {
        if (exchange != null) {
          throw new IOException("two requests have the number %d".formatted(number));
        }
        begin(number, content);
      }
      case CANCEL -> {
        if (exchange != null && content.hasRemaining()) {
          exchange.clientEnded();
        } else if (exchange != null) {
          exchange.gone();
        }
      }
      case MORE -> {
        if (exchange != null) {
          exchange.sendChunk();
        }
      }
      case CREDIT -> creditBytes += number;
      default -> throw new IOException(kind + " from the link's client");
    }
  }

  private void begin(int number, ByteBuffer content) {
    var exchange = LinkExchange.read(this, number, content);
    if (exchange != null) {
      open.put(number, exchange);
    }
    if (exchange == null || !handler.begin(exchange)) {
      open.remove(number);
      writeFrame(Kind.ELSEWHERE, number);
    }
  }

  /** Announces to the client that this server is shutting down. Any thread may call it. */
  public void announceShutdown() {
    shutdownAnnounced = true;
    selector.later(() -> writeFrame(Kind.LAST, 0));
  }

  /**
   * Whether closing the link now could lose a response, or a request in flight. After the
   * announcement of a shutdown, the client closes the link itself after the last response.
   */
  public boolean isNeeded() {
    return shutdownAnnounced || hasUnwrittenFrames();
  }

  /** The most bytes of a response's body that the next frame may carry. */
  int chunkBytesMax() {
    return Math.clamp(CHUNK_BYTES_MAX + creditBytes, CHUNK_BYTES_MAX, LARGE_CHUNK_BYTES_MAX);
  }

  /** Begins the frame of a response or of its next chunk. */
  ByteBuffer writeChunk(Kind kind, int number, int contentBytes) {
    creditBytes -= excessBytes(contentBytes);
    return writeFrame(kind, number, contentBytes);
  }

  /** A request has completed. */
  void responded(int number) {
    open.remove(number);
    handler.ended();
  }

  @Override
  void ended() {
    handler.closed(this);
    for (var exchange : new ArrayList<>(open.values())) {
      safely(exchange::gone);
    }
  }
}
