package dev.queencell.console;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.token.Sha256;
import io.javalin.http.Context;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.zip.GZIPOutputStream;
import org.eclipse.jetty.http.QuotedQualityCSV;

/** A file of the console. Browsers keep it, and ask by its tag whether an upgrade changed it. */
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
    try (var in = PageFile.class.getResourceAsStream(resource)) {
      if (in == null) {
        throw missing();
      }
      var plain = in.readAllBytes();
      var compressed = new ByteArrayOutputStream();
      try (var gzip = new GZIPOutputStream(compressed)) {
        gzip.write(plain);
      }
      var type = TYPES.get(resource.substring(resource.lastIndexOf('.') + 1));
      var tag = "W/\"" + Sha256.hex(new String(plain, StandardCharsets.UTF_8)) + "\"";
      return new PageFile(type + "; charset=utf-8", tag, plain, compressed.toByteArray());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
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
    if (encodings.getValues().contains("gzip")) {
      ctx.header("Content-Encoding", "gzip");
      body = compressed;
    }
    ctx.res().setContentLength(body.length);
    ctx.res().getOutputStream().write(body);
  }
}
