package dev.queencell.broker;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.regex.Pattern;

/**
 * A raw socket to the broker that speaks either HTTP or the proxy's link protocol. The test decides
 * how the connection ends, and a request can't silently fall back from the link to HTTP.
 */
public final class RawConnection implements AutoCloseable {
  /** The status of a request that a link has handed back, to be sent over HTTP. */
  public static final int HANDED_BACK = 0;

  private static final byte REQUEST = 1;
  private static final byte CANCEL = 2;
  private static final byte ELSEWHERE = 6;
  private static final byte ALIVE = 8;
  private static final byte COUNTED_RESPONSE = 10;
  private static final Pattern LENGTH = Pattern.compile("Content-Length: (\\d+)");

  private final Socket socket = new Socket();
  private final DataInputStream in;
  private boolean isLink;
  private int number = 1;

  /**
   * A response; over a link, only its first chunk.
   *
   * @param count the count that a link sends along with the response; null for none
   */
  public record Response(int status, String fields, String body, String count) {}

  public RawConnection(int port) throws IOException {
    // A large response that the test does not read stays with the broker.
    socket.setReceiveBufferSize(16 * 1024);
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    socket.setSoTimeout(30_000);
    in = new DataInputStream(socket.getInputStream());
  }

  public static RawConnection link(int port) throws IOException {
    var link = new RawConnection(port);
    link.send("GET /link", "Connection: Upgrade\r\nUpgrade: queencell-link-1\r\n", "");
    var head = link.readHead();
    assertTrue(head.startsWith("HTTP/1.1 101"), head);
    link.isLink = true;
    return link;
  }

  /** Sends a request: its method and target, its header lines, and its body. */
  public RawConnection send(String line, String headers, String body) throws IOException {
    var length = body.isEmpty() ? "" : "Content-Length: " + body.length() + "\r\n";
    var request = line + " HTTP/1.1\r\nHost: localhost\r\n" + headers + length + "\r\n" + body;
    write(REQUEST, request.getBytes(US_ASCII));
    return this;
  }

  /** Lets a link carry the next request while the last one is in flight. */
  public RawConnection nextNumber() {
    number++;
    return this;
  }

  private void write(byte kind, byte[] content) throws IOException {
    var frame = ByteBuffer.allocate(9 + content.length).putInt(5 + content.length).put(kind);
    socket.getOutputStream().write(isLink ? frame.putInt(number).put(content).array() : content);
  }

  public Response response() throws IOException {
    if (isLink) {
      return readFrame();
    }
    var head = readHead();
    var length = LENGTH.matcher(head);
    var body = in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
    int status = Integer.parseInt(head.split(" ", 3)[1]);
    return new Response(status, head, new String(body, US_ASCII), null);
  }

  private String readHead() throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      head.append((char) in.readByte());
    }
    return head.toString();
  }

  private Response readFrame() throws IOException {
    ByteBuffer frame;
    do {
      frame = ByteBuffer.wrap(in.readNBytes(in.readInt()));
    } while (frame.get(0) == ALIVE);
    if (frame.get(0) == ELSEWHERE) {
      return new Response(HANDED_BACK, "", "", null);
    }
    frame.position(5);
    var count =
        frame.get(0) == COUNTED_RESPONSE
            ? "%d stored, %d spooled".formatted(frame.getInt(), frame.getInt())
            : null;
    int status = frame.getShort();
    int fieldBytes = frame.getShort();
    var text = US_ASCII.decode(frame.position(frame.position() + 5)).toString();
    return new Response(status, text.substring(0, fieldBytes), text.substring(fieldBytes), count);
  }

  /** Waits for the beginning of a response, and leaves the rest unread. */
  public void awaitResponseBegun() throws IOException {
    var _ = isLink ? readFrame() : readHead();
  }

  /** Closes the sending side of the request; its response is still read. */
  public void halfClose() throws IOException {
    if (isLink) {
      write(CANCEL, new byte[1]);
    } else {
      socket.shutdownOutput();
    }
  }

  /** Leaves in order, as a client that has lost patience. A link stays open. */
  public void leave() throws IOException {
    if (isLink) {
      write(CANCEL, new byte[0]);
    } else {
      close();
    }
  }

  public void reset() throws IOException {
    socket.setSoLinger(true, 0);
    close();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
