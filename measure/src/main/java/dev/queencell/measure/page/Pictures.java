package dev.queencell.measure.page;

import dev.queencell.cell.output.Json;
import dev.queencell.cell.process.Trees;
import dev.queencell.measure.figure.Figure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Renders each chart as a PNG with an installed Chromium. Chromium opens the report once with the
 * fragment {@code #pictures}; the page's script then draws every chart at one size in the light
 * theme, and leaves the image bytes in the document, which Chromium prints. No port is opened,
 * nothing is downloaded, and the browser's profile is deleted after the call.
 */
public final class Pictures {
  /** Names of the program. The shell without a user interface is first: it takes far less CPU. */
  public static final List<String> PROGRAMS =
      List.of(
          "chromium-headless-shell",
          "chromium",
          "chromium-browser",
          "google-chrome",
          "google-chrome-stable");

  private static final int DEADLINE_SECONDS = 120;
  private static final Pattern PICTURES_ELEMENT =
      Pattern.compile("<pre id=\"pictures\"[^>]*>([^<]*)</pre>");
  private static final String DATA_URL = "data:image/png;base64,";

  /** Chromium prints the document and makes no network requests. */
  private static final List<String> FLAGS =
      List.of(
          "--headless",
          "--disable-gpu",
          "--disable-background-networking",
          "--no-first-run",
          "--disable-sync",
          "--disable-component-update",
          "--disable-dev-shm-usage",
          "--dump-dom");

  private Pictures() {}

  /** An installed Chromium on the PATH; empty where there is none. */
  public static Optional<Path> chromium() {
    var folders = List.of(System.getenv().getOrDefault("PATH", "").split(":"));
    return PROGRAMS.stream()
        .flatMap(program -> folders.stream().map(folder -> Path.of(folder, program)))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /**
   * Draws the figures of a page into a folder, which is made.
   *
   * @return the files by figure id, relative to the folder's parent
   * @throws IOException when the browser fails or does not end in two minutes
   */
  public static Map<String, Path> draw(Path chromium, Path page, List<Figure> figures, Path folder)
      throws IOException, InterruptedException {
    var profile = Files.createTempDirectory("report-chromium");
    try {
      var element = PICTURES_ELEMENT.matcher(dump(chromium, page, profile));
      if (!element.find()) {
        throw new IOException("%s drew nothing".formatted(chromium));
      }
      Files.createDirectories(folder);
      var drawn = Json.mapper().readTree(element.group(1).replace("&amp;", "&"));
      var files = new LinkedHashMap<String, Path>();
      for (var figure : figures) {
        var data = drawn.path(figure.id()).asString("");
        if (data.startsWith(DATA_URL)) {
          var file = folder.resolve(name(figure) + ".png");
          Files.write(file, Base64.getDecoder().decode(data.substring(DATA_URL.length())));
          files.put(figure.id(), folder.getFileName().resolve(file.getFileName()));
        }
      }
      return files;
    } finally {
      Trees.delete(profile);
    }
  }

  private static String dump(Path chromium, Path page, Path profile)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of(chromium.toString(), "--user-data-dir=" + profile));
    command.addAll(FLAGS);
    if ("root".equals(System.getProperty("user.name"))) {
      command.add("--no-sandbox");
    }
    command.add(page.toUri() + "#pictures");
    var out = profile.resolve("dom");
    var process =
        new ProcessBuilder(command)
            .redirectOutput(out.toFile())
            .redirectError(profile.resolve("log").toFile())
            .start();
    if (!process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().waitFor();
      throw new IOException("%s did not end in %d s".formatted(chromium, DEADLINE_SECONDS));
    }
    if (process.exitValue() != 0) {
      var log = Files.readString(profile.resolve("log")).strip();
      throw new IOException(
          "%s ended with %d: %s"
              .formatted(chromium, process.exitValue(), log.substring(log.lastIndexOf('\n') + 1)));
    }
    return new String(Files.readAllBytes(out), StandardCharsets.UTF_8);
  }

  /** The figure's name for a file: what it shows, of which point. */
  private static String name(Figure figure) {
    var subject = figure.subject().isEmpty() ? "" : figure.subject() + ".";
    return (subject + figure.id()).replaceAll("[^A-Za-z0-9._-]+", "-");
  }
}
