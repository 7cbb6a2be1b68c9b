package dev.queencell.console;

import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.platform.Resources;
import io.javalin.http.Context;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import tools.jackson.databind.node.ObjectNode;

/**
 * Serves the web console's static files under {@code /console}, without authentication: they hold
 * no data. Every screen's URL returns the same page, whose script then calls {@code
 * /console/visitor} to find out how users sign in at this server.
 *
 * <p>A file is read and compressed on its first request. Thread-safe.
 */
public final class ConsolePage {
  private static final String PATH = "/console";
  private static final String LIBRARIES = "/libraries/";

  /** Also served at the root, where programs look for it. */
  private static final String LLMS = "/llms.txt";

  private static final String LLMS_FULL = "/llms-full.txt";
  private static final Pattern SCREEN = Pattern.compile("(/[a-z-]{0,40})?");
  private static final Pattern FILE =
      Pattern.compile("(/[a-z-]{1,40}){1,2}\\.(js|css|svg|md)|/docs/README\\.md");
  private static final String TOOLKIT = npmFile("htm", "preact/standalone.module.js");
  private static final String MARKDOWN = npmFile("marked", "lib/marked.esm.js");

  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
          + " frame-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  /** A cache of existing files only, so the jar's content bounds it. */
  private final Map<String, PageFile> files = new ConcurrentHashMap<>();

  private final Function<Context, ObjectNode> visitor;
  private final Libraries libraries;

  /**
   * @param visitor builds the response of {@code /console/visitor}, which {@code kit/session.js}
   *     reads
   */
  public ConsolePage(Function<Context, ObjectNode> visitor, LibraryArchive archive) {
    this.libraries = new Libraries(archive);
    this.visitor = visitor;
  }

  /** True for the paths that {@link #serve} handles. */
  public static boolean owns(String rawPath) {
    return rawPath.equals(PATH) || rawPath.startsWith(PATH + "/") || rawPath.equals(LLMS);
  }

  /**
   * Serves a request for a path that the console {@link #owns}.
   *
   * @throws HttpProblem 404 for an unknown file, 405 for a method other than GET and HEAD
   */
  public void serve(Context ctx) throws IOException {
    var method = ctx.req().getMethod();
    if (!method.equals("GET") && !method.equals("HEAD")) {
      ctx.header("Allow", "GET, HEAD");
      throw new HttpProblem(405, "the console takes GET and HEAD", "method_not_allowed");
    }
    ctx.header("Content-Security-Policy", POLICY);
    ctx.header("X-Content-Type-Options", "nosniff");
    ctx.header("Referrer-Policy", "same-origin");
    var uri = ctx.req().getRequestURI();
    var path = uri.equals(LLMS) ? uri : uri.substring(PATH.length());
    if (path.equals("/visitor")) {
      ctx.header("Cache-Control", "no-store");
      HttpServer.json(ctx, 200, Json.bytes(visitor.apply(ctx)));
    } else if (path.startsWith(LIBRARIES)) {
      libraries.file(path.substring(LIBRARIES.length())).send(ctx);
    } else if (path.equals(LLMS) || path.equals(LLMS_FULL)) {
      files.computeIfAbsent(path, ConsolePage::manual).send(ctx);
    } else {
      files.computeIfAbsent(resource(path), PageFile::read).send(ctx);
    }
  }

  /** The resource path of a file of an npm package, whose jar keeps it under its version. */
  private static String npmFile(String name, String file) {
    var properties = Resources.text("/META-INF/maven/org.mvnpm/" + name + "/pom.properties");
    var version = properties.replaceFirst("(?s).*\\bversion=(\\S+).*", "$1");
    return "/META-INF/resources/_static/" + name + "/" + version + "/" + file;
  }

  private static PageFile manual(String path) {
    var text = path.equals(LLMS) ? Manual.index() : Manual.joined();
    return PageFile.text("text/plain", text.getBytes(StandardCharsets.UTF_8));
  }

  private static String resource(String path) {
    if (SCREEN.matcher(path).matches()) {
      return "page/index.html";
    }
    if (!FILE.matcher(path).matches()) {
      throw PageFile.missing();
    }
    return switch (path) {
      case "/preact.js" -> TOOLKIT;
      case "/marked.js" -> MARKDOWN;
      default -> "page" + path;
    };
  }
}
