package dev.queencell.console;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.token.Sha256;
import io.javalin.http.Context;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.zip.GZIPOutputStream;
import org.eclipse.jetty.http.QuotedQualityCSV;

/**
 * A static file of the web console, plain and gzipped, with an ETag. Browsers cache it, and
 * revalidate by the ETag to detect an upgrade.
 */
record PageFile(String type, String tag, byte[] plain, byte[] compressed) {
  private static final Map<String, String> TYPES =
      Map.of(
          "html",
          "text/html",
          "js",
          "text/javascript",
          "css",
          "text/css",
          "svg",
          "image/svg+xml",
          "md",
          "text/markdown");

  static PageFile read(String resource) {
    var type = TYPES.get(resource.substring(resource.lastIndexOf('.') + 1));
    return text(type, bytesOf(resource));
  }

  static byte[] bytesOf(String resource) {
    try (var in = PageFile.class.getResourceAsStream(resource)) {
      if (in == null) {
        throw missing();
      }
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static PageFile text(String type, byte[] plain) {
    var compressed = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(compressed)) {
      gzip.write(plain);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new PageFile(type + "; charset=utf-8", tagOf(plain), plain, compressed.toByteArray());
  }

  /** A file that is compressed already, and is always sent as it is. */
  static PageFile archive(String type, byte[] bytes) {
    return new PageFile(type, tagOf(bytes), bytes, null);
  }

  private static String tagOf(byte[] bytes) {
    return "W/\"" + HexFormat.of().formatHex(Sha256.of(bytes)) + "\"";
  }

  static HttpProblem missing() {
    return new HttpProblem(404, "the console has no such file", "no_such_route");
  }

  void send(Context ctx) throws IOException {
    ctx.contentType(type).header("ETag", tag);
    ctx.header("Cache-Control", "no-cache").header("Vary", "Accept-Encoding");
    if (Objects.toString(ctx.header("If-None-Match"), "").contains(tag)) {
      ctx.status(304);
      return;
    }
    var encodings = new QuotedQualityCSV();
    encodings.addValue(Objects.toString(ctx.header("Accept-Encoding"), ""));
    var body = plain;
    if (compressed != null && encodings.getValues().contains("gzip")) {
      ctx.header("Content-Encoding", "gzip");
      body = compressed;
    }
    ctx.res().setContentLength(body.length);
    ctx.res().getOutputStream().write(body);
  }
}
