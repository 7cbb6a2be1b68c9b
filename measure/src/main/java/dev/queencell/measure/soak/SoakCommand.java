package dev.queencell.measure.soak;

import dev.queencell.cell.output.Csv;
import dev.queencell.cell.output.Json;
import dev.queencell.cell.output.Subcommand;
import dev.queencell.measure.file.CsvFile;
import dev.queencell.measure.file.JsonFile;
import dev.queencell.measure.file.Numbers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code measure.jar soak}: makes one check of a running soak test. Appends a row to the test's
 * record and prints it; exits with {@link #EXIT_TREND} when a metric worsens steadily or a process
 * keeps restarting.
 */
@Command(
    name = "soak",
    description = "Checks a soak test once, and exits with 4 on a sustained trend.")
public final class SoakCommand extends Subcommand implements Callable<Integer> {
  static final int EXIT_TREND = 4;
  private static final double MIB = 1024.0 * 1024;

  @Option(names = "--out", required = true, description = "Folder of the record.")
  private Path out;

  @Option(names = "--run-id", required = true, description = "Name of the run.")
  private String runId;

  @Option(
      names = "--status",
      required = true,
      description = "File with what `status --json` printed.")
  private Path status;

  @Option(names = "--every", required = true, description = "Seconds between two checks.")
  private int everySeconds;

  @Option(
      names = "--warm-up",
      required = true,
      description = "How many of the first checks are ignored.")
  private int warmUp;

  @Option(
      names = "--last",
      description = "The run is over: the row is kept, and no trend is looked for in it.")
  private boolean last;

  @Override
  public Integer call() throws IOException {
    var csv = out.resolve(runId + ".soak.csv");
    var before = new ArrayList<Check>();
    CsvFile.each(csv, line -> before.add(new Check(line.decimals())));
    var seconds = before.stream().mapToDouble(check -> check.get(Check.SECONDS));
    double since = seconds.filter(Double::isFinite).max().orElse(0);
    var now = Check.now(out, runId, since, Json.mapper().readTree(Files.readString(status)));
    // The row is appended whole and the document replaced atomically, so both are valid whenever
    // the run ends.
    var header = Files.exists(csv) ? "" : Csv.line(Check.COLUMNS);
    var row = Csv.line(new ArrayList<>(now.json().values()));
    Files.writeString(csv, header + row, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    var checks = new ArrayList<>(before);
    checks.add(now);
    var findings = Watched.findings(last ? before : checks, warmUp);
    conclude(checks, findings);
    printRow(checks, findings);
    return findings.isEmpty() || last ? 0 : EXIT_TREND;
  }

  private void conclude(List<Check> checks, List<Watched.Finding> findings) throws IOException {
    var document = Json.object().put("runId", runId);
    document.put("everySeconds", everySeconds).put("warmUpChecks", warmUp);
    document.put("checks", checks.size()).put("ended", last).putPOJO("trends", findings);
    document.putPOJO("first", checks.getFirst().json());
    document.putPOJO("last", checks.getLast().json());
    JsonFile.write(out.resolve(runId + ".soak.json"), document);
  }

  private void printRow(List<Check> checks, List<Watched.Finding> findings) {
    var console = spec.commandLine().getOut();
    if (checks.size() == 1) {
      console.printf(
          "check   load s delivered/s    p99 ms     db MiB dead rows restarts  resident MiB (%s)%n",
          String.join(" ", Check.PROCESSES));
    }
    var check = checks.getLast();
    console.printf(
        "%5s %8s %11s %9s %10s %9s %8s  %s%n",
        checks.size(),
        Numbers.rounded(check.get(Check.SECONDS), 0),
        Numbers.rounded(check.get(Check.DELIVERED_PER_SEC), 1),
        Numbers.rounded(check.get(Check.P99_MS), 1),
        Numbers.rounded(check.get(Check.DATABASE_BYTES) / MIB, 1),
        Numbers.rounded(check.get(Check.DEAD_TUPLES), 0),
        Numbers.rounded(check.restarts(), 0),
        Check.PROCESSES.stream()
            .map(process -> Numbers.rounded(check.get(process + Check.RESIDENT_BYTES) / MIB, 0))
            .collect(Collectors.joining(" ")));
    findings.forEach(finding -> console.printf("trend: %s%n", finding.text()));
    console.flush();
  }
}
