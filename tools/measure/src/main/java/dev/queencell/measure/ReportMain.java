package dev.queencell.measure;

import dev.queencell.cell.output.Program;
import dev.queencell.cell.output.Subcommand;
import dev.queencell.measure.page.Page;
import dev.queencell.measure.series.Measured;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/**
 * The program behind {@code tools/report.sh}: reads the benchmark runs (points) in some folders,
 * and writes an HTML report about them. Exits with 2 for an invalid command line, and with 1 when
 * there is nothing to report or a file can't be written; failed runs are reported like any others.
 */
@Command(name = "report.sh", description = "Writes an HTML report of load tests (points).")
public final class ReportMain extends Subcommand implements Callable<Integer> {
  private static final String HTML = ".html";

  @Parameters(arity = "1..*", paramLabel = "DIR", description = "Folders with points.")
  private List<Path> folders;

  @Option(
      names = "--out",
      paramLabel = "FILE.html",
      description = "The page; by default report.html in the first DIR.")
  private Path out;

  @Option(names = "--title", paramLabel = "TEXT", description = "By default the folders' names.")
  private String title;

  @Option(names = "--markdown", description = "Also writes FILE.md, for a pull request.")
  private boolean markdown;

  public static void main(String[] args) {
    Locale.setDefault(Locale.ROOT);
    System.exit(commandLine().execute(args));
  }

  /** Reads the points, and reports in one line when this JVM cannot hold them all. */
  private Measured read() throws IOException {
    try {
      return Measured.read(folders);
    } catch (OutOfMemoryError e) {
      throw new IOException(
          "these points have more samples than %d MiB can hold; give fewer folders"
              .formatted(Runtime.getRuntime().maxMemory() >> 20),
          e);
    }
  }

  /** The command line, as {@link #main} runs it; tests give it their own writers. */
  static CommandLine commandLine() {
    return new CommandLine(new ReportMain())
        .setParameterExceptionHandler(ReportMain::wrongUse)
        .setExecutionExceptionHandler(Program::failed);
  }

  @Override
  public Integer call() throws IOException {
    var page = out == null ? folders.getFirst().resolve("report" + HTML) : out;
    if (!page.getFileName().toString().endsWith(HTML)) {
      throw new ParameterException(
          spec.commandLine(),
          "--out is '%s'; it takes a name that ends in %s".formatted(page, HTML));
    }
    var names = new StringJoiner(", ", "Queen Cell: ", "");
    folders.forEach(
        one -> names.add(String.valueOf(one.toAbsolutePath().normalize().getFileName())));
    var heading = title == null ? names.toString() : title;
    var report = new Page(heading, Instant.now().truncatedTo(ChronoUnit.SECONDS), read());
    Files.writeString(page, report.html());
    printLine(report.headline());
    printLine(page);
    if (markdown) {
      var file = page.resolveSibling(stem(page) + ".md");
      Files.writeString(file, report.markdown());
      printLine(file);
    }
    return 0;
  }

  private static String stem(Path page) {
    var name = page.getFileName().toString();
    return name.substring(0, name.length() - HTML.length());
  }

  private void printLine(Object line) {
    print(line + "\n");
  }

  private static int wrongUse(ParameterException e, String[] args) {
    var command = e.getCommandLine();
    command.getErr().printf("report.sh: %s%n", e.getMessage());
    command.getErr().printf("  look further: tools/report.sh -h%n");
    return CommandLine.ExitCode.USAGE;
  }
}
