package dev.queencell.http.server;

import dev.queencell.http.HttpProblem;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.io.Serial;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;
import java.util.zip.ZipException;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;

/**
 * A request whose body comes compressed, or as text in another charset than UTF-8. Whoever reads it
 * behind this sees a plain body of unannounced length, and bounds it as any other: what a small one
 * unpacks to is never held beyond the cap for bodies. Reading blocks.
 */
final class PlainBody extends Request.Wrapper implements AutoCloseable {
  private static final Pattern CHARSET =
      Pattern.compile(";\\s*charset\\s*=\\s*\"?([^\\s;\"]+)\"?", Pattern.CASE_INSENSITIVE);

  private static final int PIECE_CHARS = 8192;
  private static final int DEFLATED = 8;

  private final HttpFields headers;
  private final Unpacked body;
  private final Content.Source content;

  private PlainBody(Request request, HttpFields headers, Unpacked body) {
    super(request);
    this.headers = headers;
    this.body = body;
    this.content = Content.Source.from(body);
  }

  /** True when a request's body is not as it is read here. */
  static boolean isNeeded(Request request) {
    return encoding(request) != null || charset(request) != null;
  }

  /**
   * The request with its body as it was meant.
   *
   * @throws HttpProblem 415 when nobody here can read it
   */
  static PlainBody of(Request request) {
    var encoding = encoding(request);
    var charset = charset(request);
    if (encoding != null && !encoding.equals("gzip") && !encoding.equals("deflate")) {
      throw unsupported("Content-Encoding is '%s'; it takes gzip or deflate".formatted(encoding));
    }
    Charset decoder = null;
    if (charset != null) {
      try {
        decoder = Charset.forName(charset);
      } catch (IllegalArgumentException e) {
        throw unsupported("the charset '%s' is unknown; send UTF-8".formatted(charset));
      }
    }
    var headers =
        HttpFields.build(request.getHeaders())
            .remove(HttpHeader.CONTENT_ENCODING)
            .remove(HttpHeader.CONTENT_LENGTH)
            .put(HttpHeader.TRANSFER_ENCODING, "chunked");
    if (decoder != null) {
      var type = request.getHeaders().get(HttpHeader.CONTENT_TYPE);
      headers.put(HttpHeader.CONTENT_TYPE, CHARSET.matcher(type).replaceFirst(""));
    }
    var body = new Unpacked(Content.Source.asInputStream(request), encoding, decoder);
    return new PlainBody(request, headers.asImmutable(), body);
  }

  /** The refusal of a body that could not be read to its end. */
  static HttpProblem broken(IOException failure) {
    for (Throwable e = failure; e != null; e = e.getCause()) {
      if (e instanceof BadPackingException) {
        return HttpProblem.badRequest("bad body: " + e.getMessage());
      }
    }
    return HttpProblem.badRequest("bad body: the connection ended inside it");
  }

  @Override
  public HttpFields getHeaders() {
    return headers;
  }

  @Override
  public long getLength() {
    return -1;
  }

  @Override
  public Content.Chunk read() {
    return content.read();
  }

  @Override
  public void demand(Runnable task) {
    content.demand(task);
  }

  /** Nobody reads it any more. */
  @Override
  public void close() {
    body.close();
  }

  private static HttpProblem unsupported(String text) {
    return new HttpProblem(415, text, "unsupported_media_type");
  }

  /** How the body is packed; null for not at all. */
  private static String encoding(Request request) {
    var named = request.getHeaders().get(HttpHeader.CONTENT_ENCODING);
    if (named == null) {
      return null;
    }
    var encoding = named.strip().toLowerCase(Locale.ROOT);
    return switch (encoding) {
      case "", "identity" -> null;
      case "x-gzip" -> "gzip";
      default -> encoding;
    };
  }

  /** The charset of the body where it is none whose text is UTF-8 anyway. */
  private static String charset(Request request) {
    var type = request.getHeaders().get(HttpHeader.CONTENT_TYPE);
    if (type == null || type.indexOf(';') < 0) {
      return null;
    }
    var named = CHARSET.matcher(type);
    if (!named.find()) {
      return null;
    }
    return switch (named.group(1).toLowerCase(Locale.ROOT)) {
      case "utf-8", "utf8", "us-ascii", "ascii" -> null;
      default -> named.group(1);
    };
  }

  private static final class BadPackingException extends IOException {
    @Serial private static final long serialVersionUID = 1;

    BadPackingException(String text) {
      super(text);
    }
  }

  /** The plain bytes; nothing is read before they are asked for. */
  private static final class Unpacked extends InputStream {
    private final InputStream packed;
    private final String encoding;
    private final Charset charset;
    private InputStream plain;

    /** Null for none. It holds memory that the collector does not see. */
    private Inflater inflater;

    Unpacked(InputStream packed, String encoding, Charset charset) {
      this.packed = packed;
      this.encoding = encoding;
      this.charset = charset;
    }

    @Override
    public int read() throws IOException {
      var one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      try {
        if (plain == null) {
          var bytes = unpacked();
          plain = charset == null ? bytes : new Utf8(new InputStreamReader(bytes, charset));
        }
        return plain.read(into, offset, length);
      } catch (ZipException | EOFException e) {
        throw new BadPackingException("it can't be unpacked as " + encoding);
      }
    }

    private InputStream unpacked() throws IOException {
      if (encoding == null) {
        return packed;
      }
      var peeked = new PushbackInputStream(packed);
      int first = peeked.read();
      if (first < 0) {
        // Some say with every request how they would pack its body.
        return peeked;
      }
      peeked.unread(first);
      if (encoding.equals("gzip")) {
        var unzipped = new Unzipped(peeked);
        inflater = unzipped.inflater();
        return unzipped;
      }
      // Some send what the name says, without the frame that the standard means.
      inflater = new Inflater((first & 0xf) != DEFLATED);
      return new InflaterInputStream(peeked, inflater);
    }

    /** Leaves what is packed as it is. */
    @Override
    public void close() {
      if (inflater != null) {
        inflater.end();
      }
    }
  }

  private static final class Unzipped extends GZIPInputStream {
    Unzipped(InputStream packed) throws IOException {
      super(packed);
    }

    Inflater inflater() {
      return inf;
    }
  }

  /** Text as UTF-8. */
  private static final class Utf8 extends InputStream {
    private final Reader text;
    private final char[] chars = new char[PIECE_CHARS];
    private byte[] bytes = new byte[0];
    private int at;

    Utf8(Reader text) {
      this.text = text;
    }

    @Override
    public int read() throws IOException {
      return fill() ? bytes[at++] & 0xff : -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      if (!fill()) {
        return -1;
      }
      int count = Math.min(length, bytes.length - at);
      System.arraycopy(bytes, at, into, offset, count);
      at += count;
      return count;
    }

    /** False at the end. */
    private boolean fill() throws IOException {
      if (at < bytes.length) {
        return true;
      }
      int count = text.read(chars, 0, PIECE_CHARS - 1);
      if (count > 0 && Character.isHighSurrogate(chars[count - 1])) {
        int low = text.read();
        if (low >= 0) {
          chars[count++] = (char) low;
        }
      }
      if (count <= 0) {
        return false;
      }
      bytes = new String(chars, 0, count).getBytes(StandardCharsets.UTF_8);
      at = 0;
      return true;
    }
  }
}
