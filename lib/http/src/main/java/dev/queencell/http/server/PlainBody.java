package dev.queencell.http.server;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.token.Sha256;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.security.DigestInputStream;
import java.security.MessageDigest;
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
 * A request wrapper that decompresses the body (gzip or deflate), and converts it to UTF-8 from
 * another charset. Readers see a plain body of unknown length and apply the usual size limit, so a
 * small compressed body can't expand beyond it. Reading blocks.
 */
final class PlainBody extends Request.Wrapper implements AutoCloseable {
  private static final Pattern CHARSET =
      Pattern.compile(";\\s*charset\\s*=\\s*\"?([^\\s;\"]+)\"?", Pattern.CASE_INSENSITIVE);

  private static final int CHUNK_LENGTH = 4096;
  private static final int DEFLATED = 8;

  private final HttpFields headers;
  private final String encoding;
  private final Charset charset;
  private final MessageDigest sentDigest = Sha256.empty();

  // Opened by the first read; the text only with a charset.
  private InputStream bytes;
  private Reader text;

  /** Null for none. It holds memory that the collector does not see. */
  private Inflater inflater;

  /** The end of the body or the failure, which every later read repeats. */
  private Content.Chunk end;

  /** The body is not in the compression or the charset that its headers name. */
  static final class UndecodableException extends IOException {
    private static final long serialVersionUID = 1;

    UndecodableException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** True when a request's body is compressed, or not in UTF-8. */
  static boolean isNeeded(HttpFields fields) {
    return encoding(fields) != null || charset(fields) != null;
  }

  /**
   * Wraps a request to decode its body.
   *
   * @throws HttpProblem 415 for an unsupported encoding or charset
   */
  PlainBody(Request request) {
    super(request);
    encoding = encoding(request.getHeaders());
    if (encoding != null && !encoding.equals("gzip") && !encoding.equals("deflate")) {
      throw unsupported("Content-Encoding is '%s'; it takes gzip or deflate".formatted(encoding));
    }
    var name = charset(request.getHeaders());
    try {
      charset = name == null ? null : Charset.forName(name);
    } catch (IllegalArgumentException e) {
      throw unsupported("the charset '%s' is unknown; send UTF-8".formatted(name));
    }
    var headers =
        HttpFields.build(request.getHeaders())
            .remove(HttpHeader.CONTENT_ENCODING)
            .remove(HttpHeader.CONTENT_LENGTH)
            .put(HttpHeader.TRANSFER_ENCODING, "chunked");
    if (charset != null) {
      var type = request.getHeaders().get(HttpHeader.CONTENT_TYPE);
      headers.put(HttpHeader.CONTENT_TYPE, CHARSET.matcher(type).replaceFirst(""));
    }
    this.headers = headers.asImmutable();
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
    if (end != null) {
      return end;
    }
    try {
      if (bytes == null) {
        bytes = unpacked();
        text = charset == null ? null : new InputStreamReader(bytes, charset.newDecoder());
      }
      var chunk = text == null ? nextBytes() : nextText();
      if (chunk != null) {
        return Content.Chunk.from(chunk, false);
      }
      end = Content.Chunk.EOF;
    } catch (CharacterCodingException e) {
      end = Content.Chunk.from(new UndecodableException("it has a byte that is not " + charset, e));
    } catch (ZipException | EOFException e) {
      var failure =
          encoding == null
              ? e
              : new UndecodableException("it can't be decompressed as " + encoding, e);
      end = Content.Chunk.from(failure);
    } catch (IOException | RuntimeException e) {
      end = Content.Chunk.from(e);
    }
    close();
    return end;
  }

  /** The SHA-256 of the body as it was sent, once the body has been read. */
  byte[] sentHash() {
    return sentDigest.digest();
  }

  private InputStream unpacked() throws IOException {
    var packed =
        new PushbackInputStream(
            new DigestInputStream(Content.Source.asInputStream(getWrapped()), sentDigest));
    int first = encoding == null ? -1 : packed.read();
    if (first < 0) {
      // Some clients name an encoding with every request, also with an empty one.
      return packed;
    }
    packed.unread(first);
    if (encoding.equals("gzip")) {
      var unzipped = new Unzipped(packed);
      inflater = unzipped.inflater();
      return unzipped;
    }
    // Some clients send raw deflate, without the zlib frame that the standard means.
    inflater = new Inflater((first & 0xf) != DEFLATED);
    return new InflaterInputStream(packed, inflater);
  }

  /** The next chunk; null at the end. */
  private ByteBuffer nextBytes() throws IOException {
    var chunk = new byte[CHUNK_LENGTH];
    int count = bytes.read(chunk);
    return count < 0 ? null : ByteBuffer.wrap(chunk, 0, count);
  }

  /** The next whole characters as UTF-8; null at the end. */
  private ByteBuffer nextText() throws IOException {
    var chars = new char[CHUNK_LENGTH];
    int count = text.read(chars, 0, CHUNK_LENGTH - 1);
    if (count <= 0) {
      return null;
    }
    if (Character.isHighSurrogate(chars[count - 1]) && text.read(chars, count, 1) > 0) {
      count++;
    }
    return ByteBuffer.wrap(new String(chars, 0, count).getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public void demand(Runnable task) {
    // A read blocks, and so always has something to give.
    task.run();
  }

  /** Frees the inflater, and leaves the compressed body as it is. */
  @Override
  public void close() {
    if (inflater != null) {
      inflater.end();
    }
  }

  private static HttpProblem unsupported(String text) {
    return new HttpProblem(415, text, "unsupported_media_type");
  }

  /** The body's compression; null for none. */
  private static String encoding(HttpFields fields) {
    var named = fields.getField(HttpHeader.CONTENT_ENCODING);
    if (named == null) {
      return null;
    }
    var encoding = named.getValue().strip().toLowerCase(Locale.ROOT);
    return switch (encoding) {
      case "", "identity" -> null;
      case "x-gzip" -> "gzip";
      default -> encoding;
    };
  }

  /** The charset of the body; null for none, UTF-8 and ASCII. */
  private static String charset(HttpFields fields) {
    var type = fields.getField(HttpHeader.CONTENT_TYPE);
    if (type == null || type.getValue().indexOf(';') < 0) {
      return null;
    }
    var named = CHARSET.matcher(type.getValue());
    if (!named.find()) {
      return null;
    }
    return switch (named.group(1).toLowerCase(Locale.ROOT)) {
      case "utf-8", "utf8", "us-ascii", "ascii" -> null;
      default -> named.group(1);
    };
  }

  private static final class Unzipped extends GZIPInputStream {
    Unzipped(InputStream packed) throws IOException {
      super(packed);
    }

    Inflater inflater() {
      return inf;
    }
  }
}
