package dev.queencell.testsupport;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Lets Playwright run on the installed Node.js, and download no browser. */
public final class BrowserDriver {
  private BrowserDriver() {}

  /** The installed Chromium. The shell without a user interface takes far less CPU. */
  public static Optional<Path> chromium() {
    return onPath(
        "chromium-headless-shell",
        "chromium",
        "chromium-browser",
        "google-chrome",
        "google-chrome-stable");
  }

  public static Map<String, String> environment() {
    var node =
        onPath("node")
            .orElseThrow(
                () -> new AssertionError("no node on the PATH; install Node.js 26 or newer"));
    return Map.of(
        "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1", "PLAYWRIGHT_NODEJS_PATH", node.toString());
  }

  private static Optional<Path> onPath(String... programs) {
    var folders = List.of(System.getenv("PATH").split(":", -1));
    return Stream.of(programs)
        .flatMap(program -> folders.stream().map(folder -> Path.of(folder, program)))
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
        .findFirst();
  }
}
