package dev.queencell.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The developers' pages as plain text for programs, such as coding assistants: an index in the
 * format of {@code llms.txt}, and all pages joined as one.
 *
 * <p>The tutorial lists the pages, in its numbered path and its table of reference pages. That
 * gives their order, and the words that describe each.
 */
final class Manual {
  private static final String FOLDER = "/console/docs/";
  private static final String TUTORIAL = "README.md";
  private static final Pattern LISTING = Pattern.compile("^(\\d\\.|\\|) ");

  /** A link to a page or picture of the same folder; the group is its file. */
  private static final Pattern LINK = Pattern.compile("]\\(([\\w-]+\\.(?:md|svg))");

  private static final String PREFACE =
      """
      # Queen Cell

      > Queen Cell is a message queue with an HTTP API, an Amazon SQS API, and libraries for Python, TypeScript and Java.

      These pages are for developers who have a cell's URL and an API key. The cell serves the pages of its own version.
      """;

  private record Page(String file, String purpose) {
    String markdown() {
      return read(file);
    }

    String title() {
      return markdown().lines().findFirst().orElseThrow().substring("# ".length());
    }
  }

  private Manual() {}

  /** A link to each page, with its purpose. */
  static String index() {
    var links =
        pages().stream()
            .map(page ->
                "- [%s](%s): %s\n".formatted(page.title(), FOLDER + page.file, page.purpose))
            .collect(Collectors.joining());
    return PREFACE
        + "\n## Pages\n\n"
        + links
        + "\n## Optional\n\n- [All pages in one file](/console/llms-full.txt)\n";
  }

  /** All pages, each behind a comment with its path. Links between them name those paths. */
  static String joined() {
    var text = new StringBuilder(PREFACE);
    for (var page : pages()) {
      text.append("\n<!-- ").append(FOLDER).append(page.file).append(" -->\n\n");
      text.append(LINK.matcher(page.markdown()).replaceAll("](" + FOLDER + "$1"));
    }
    return text.toString();
  }

  private static List<Page> pages() {
    var listed = read(TUTORIAL).lines().filter(LISTING.asPredicate()).flatMap(Manual::pagesIn);
    return Stream.concat(Stream.of(new Page(TUTORIAL, "start here")), listed).toList();
  }

  /** Reads a row {@code | purpose | links |}, or a list item {@code links: purpose}. */
  private static Stream<Page> pagesIn(String line) {
    var purpose =
        line.startsWith("|")
            ? line.substring(1, line.indexOf('|', 1))
            : line.substring(line.indexOf(':') + 1);
    return LINK.matcher(line).results().map(link -> new Page(link.group(1), purpose.strip()));
  }

  private static String read(String file) {
    return new String(PageFile.bytesOf("page/docs/" + file), UTF_8);
  }
}
