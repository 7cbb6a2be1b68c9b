package dev.queencell.state.watch;

import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import dev.queencell.state.control.Refusal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Lists and reads benchmark results for the console, from one folder and its direct subfolders. A
 * point is one measured run at one rate, and a ladder is a series of points at rising rates. The
 * folder that a request names is looked up in the listing, so no text of a request becomes a path,
 * and no symbolic link inside the folder is followed. Thread-safe.
 */
public final class MeasuredPoints {
  /**
   * A folder with the results of benchmark runs (points).
   *
   * @param name {@code .} for the top folder
   * @param at when the newest point was written
   * @param ceiling the throughput ceiling that a series of runs at rising rates has found, or null
   * @param problem why the folder can't be read, or null
   */
  public record Folder(
      String name,
      String kind,
      String at,
      int points,
      boolean hasReport,
      JsonNode ceiling,
      String problem) {}

  /**
   * The newest folders of benchmark results.
   *
   * @param path the top folder; null when none is set
   * @param complete false when older folders are left out
   */
  public record Listing(String path, List<Folder> folders, boolean complete) {}

  /**
   * The result of one benchmark run.
   *
   * @param summary null when the file can't be read
   */
  public record Point(String runId, String at, JsonNode summary) {}

  private static final String SUMMARY = ".summary.json";
  private static final String REPORT = "report.html";
  private static final List<String> SERIES = List.of("ladder", "compare", "bench", "capacity");
  private static final int LISTED_MAX = 200;
  private static final int ENTRIES_MAX = 10_000;
  private static final int SUMMARY_BYTES_MAX = 16 * 1024;
  private static final int LADDER_BYTES_MAX = 256 * 1024;

  /** The largest response that the proxy forwards. */
  private static final int REPORT_BYTES_MAX = 4 * 1024 * 1024;

  private final Path top;

  /**
   * @param top null for no folder
   */
  public MeasuredPoints(Path top) {
    this.top = top;
  }

  /** Lists the folders that have points or can't be read, newest first. */
  public Listing list() {
    var all = folders();
    var folders =
        all.stream()
            .limit(LISTED_MAX)
            .map(this::describe)
            .filter(folder -> folder.points() > 0 || folder.problem() != null)
            .sorted(Comparator.comparing((Folder folder) -> Instant.parse(folder.at())).reversed())
            .toList();
    return new Listing(top == null ? null : top.toString(), folders, all.size() <= LISTED_MAX);
  }

  /**
   * The newest points of a folder, newest first.
   *
   * @throws HttpProblem 404 for a folder that is not listed
   */
  public List<Point> points(String folder) {
    return summaries(find(folder)).stream()
        .limit(LISTED_MAX)
        .map(
            file ->
                new Point(
                    file.getFileName().toString().replace(SUMMARY, ""),
                    written(file).toString(),
                    document(file, SUMMARY_BYTES_MAX)))
        .toList();
  }

  /**
   * The page that {@code tools/report.sh} wrote about a folder.
   *
   * @throws HttpProblem 404 when there is none to read, 413 when the page is too large
   */
  public byte[] report(String folder) {
    var file = find(folder).resolve(REPORT);
    try {
      var page = read(file, REPORT_BYTES_MAX + 1);
      if (page.length > REPORT_BYTES_MAX) {
        throw new HttpProblem(
            413, "the report is larger than 4 MiB; open the file " + file, "too_large");
      }
      return page;
    } catch (IOException e) {
      throw new HttpProblem(
          404, "the folder has no readable report; tools/report.sh writes one", "not_found");
    }
  }

  private Path find(String name) {
    return folders().stream()
        .filter(folder -> name(folder).equals(name))
        .findFirst()
        .orElseThrow(() -> Refusal.notFound("folder: no such results folder"));
  }

  private List<Path> folders() {
    if (top == null || !Files.isDirectory(top)) {
      return List.of();
    }
    var below = newestFirst(top, entry -> Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS));
    return Stream.concat(Stream.of(top), below.stream()).toList();
  }

  private String name(Path folder) {
    return folder.equals(top) ? "." : folder.getFileName().toString();
  }

  private Folder describe(Path folder) {
    var summaries = summaries(folder);
    var ladder = document(folder.resolve("ladder.json"), LADDER_BYTES_MAX);
    return new Folder(
        name(folder),
        SERIES.stream()
            .filter(kind -> isFile(folder.resolve(kind + ".json")))
            .findFirst()
            .orElse("points"),
        written(summaries.isEmpty() ? folder : summaries.getFirst()).toString(),
        summaries.size(),
        isFile(folder.resolve(REPORT)),
        ladder == null ? null : ladder.get("ceiling"),
        Files.isReadable(folder) && Files.isExecutable(folder)
            ? null
            : "the user %s may not read this folder".formatted(System.getProperty("user.name")));
  }

  private static List<Path> summaries(Path folder) {
    return newestFirst(folder, entry -> entry.toString().endsWith(SUMMARY) && isFile(entry));
  }

  private static List<Path> newestFirst(Path folder, Predicate<Path> wanted) {
    try (var entries = Files.list(folder)) {
      return entries
          .limit(ENTRIES_MAX)
          .filter(wanted)
          .map(entry -> Map.entry(entry, written(entry)))
          .sorted(Map.Entry.<Path, Instant>comparingByValue().reversed())
          .map(Map.Entry::getKey)
          .toList();
    } catch (IOException | UncheckedIOException e) {
      return List.of();
    }
  }

  private static Instant written(Path file) {
    return Instant.ofEpochMilli(file.toFile().lastModified());
  }

  private static boolean isFile(Path file) {
    return Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS);
  }

  /** The object in a file; null when the file is missing, unreadable, too large or not JSON. */
  private static JsonNode document(Path file, int bytesMax) {
    try {
      var document = Json.readObjectOrEmpty(read(file, bytesMax));
      return document.isEmpty() ? null : document;
    } catch (IOException e) {
      return null;
    }
  }

  private static byte[] read(Path file, int bytesMax) throws IOException {
    if (!isFile(file)) {
      throw new IOException(file + " is not a regular file");
    }
    try (var in = Files.newInputStream(file, LinkOption.NOFOLLOW_LINKS)) {
      return in.readNBytes(bytesMax);
    }
  }
}
