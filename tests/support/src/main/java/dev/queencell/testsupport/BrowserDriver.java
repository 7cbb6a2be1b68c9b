package dev.queencell.testsupport;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/** Lets Playwright run on the installed Node.js, and download no browser. */
public final class BrowserDriver {
  private BrowserDriver() {}

  public static Map<String, String> environment() {
    var node =
        Stream.of(System.getenv("PATH").split(":", -1))
            .map(folder -> Path.of(folder, "node"))
            .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
            .findFirst()
            .orElseThrow(
                () -> new AssertionError("no node on the PATH; install Node.js 20 or newer"));
    return Map.of(
        "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1", "PLAYWRIGHT_NODEJS_PATH", node.toString());
  }
}
